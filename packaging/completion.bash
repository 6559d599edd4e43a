# Bash completion for drom. Verbs and options come from --help; anything else completes as a file name.

# Prints the verbs of the help on standard input. The man page is made with it too.
_drom_verbs() {
  sed -n '/^\(Examples\|Positionals\)/I,/^$/d; /^[A-Z].*:$/,/^$/s/^  \([a-z][a-z-]*\)\(  .*\)\?$/\1/p'
}

_drom() {
  local word verbs=() help before= current=${COMP_WORDS[COMP_CWORD]} words=
  help=$("$1" --help 2>/dev/null)
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    _drom_verbs <<<"$help" | grep -qxF -- "$word" || break
    verbs+=("$word")
    before=$help
    help=$("$1" "${verbs[@]}" --help 2>/dev/null)
  done
  if [[ $current == -* ]]; then
    words=$(grep -oE '^ {2,10}-[^ ]+' <<<"$help" | tr , ' ')
  elif [[ $help != "$before" ]]; then  # a word without a help of its own was a value, like a template of init
    words=$(_drom_verbs <<<"$help")
  fi
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}
complete -o default -F _drom drom
