# Bash completion for drom. Verbs and options come from --help; anything else completes as a file name.
_drom() {
  local word verbs=() help current=${COMP_WORDS[COMP_CWORD]} words
  local list_verbs='/^Subcommands:/I,/^$/s/^  \([a-z][a-z-]*\).*/\1/p'
  help=$("$1" --help 2>/dev/null)
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    sed -n "$list_verbs" <<<"$help" | grep -qxF -- "$word" || break
    verbs+=("$word")
    help=$("$1" "${verbs[@]}" --help 2>/dev/null)
  done
  if [[ $current == -* ]]; then
    words=$(grep -oE '^ {2,10}-[^ ]+' <<<"$help" | tr , ' ')
  else
    words=$(sed -n "$list_verbs" <<<"$help")
  fi
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}
complete -o default -F _drom drom
