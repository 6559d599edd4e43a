properties: { drom.exec.allow: "/bin/cat,/bin/sh,/usr/bin/printf" }
inline: |
  - from: { uri: "direct:cat", steps: [to: "exec:cat"] }
  - from: { uri: "direct:lenient", steps: [to: "exec:/bin/sh?useStderrOnEmptyStdout=true&workingDir=/usr"] }
  - from: { uri: "direct:strict", steps: [to: "exec:sh?exitValues=0&maxOutputSize=1MB"] }
  - from: { uri: "direct:hasty", steps: [to: "exec:sh?timeout=50"] }
  - from: { uri: "direct:computed", steps: [toD: "exec:printf?args=${body}"] }
  - from: { uri: "direct:large", steps: [to: "exec:sh", to: "exec:cat", to: 'exec:sh?args=-c "wc -c"'] }
  - from:
      uri: direct:args
      steps: [to: { uri: "exec:printf", parameters: { args: '<%s> a;b "c d" "" * $HOME ""e f"" "g""h"' } }]
tests:
  - name: the body goes through the program, whatever the headers say
    do:
      - send: { to: "direct:cat", body: grüß, headers: { CamelExecCommandExecutable: /usr/bin/printf, CamelExecCommandArgs: -n } }
        expect: { body: grüß, headers: { CamelExecExitValue: 0 } }
      - send: { to: "direct:cat" }
        expect: { body: "" }
      - send: { to: "direct:computed", body: x }
        expect: { error: config, message: write a command line }
  - name: no shell reads the arguments
    do:
      - send: { to: "direct:args" }
        expect: { body: '<a;b><c d><><*><$HOME><"e f"><g"h>' }
  - name: input and both outputs can be larger than a pipe
    do:
      - send: { to: "direct:large", body: "yes | head -c 300000 >&2; yes | head -c 300000" }
        expect: { body: "300000\n" }
  - name: an exit value fails the message only with exitValues
    do:
      - send: { to: "direct:lenient", body: "pwd >&2; exit 3" }
        expect: { body: "/usr\n", headers: { CamelExecExitValue: 3 } }
      - send: { to: "direct:strict", body: "exit 3" }
        expect: { error: rejected, body: "exit 3", message: exit value 3 }
    expect: { log: [exitValues=0 makes that an error] }
  - name: signals and limits always fail it
    do:
      - send: { to: "direct:lenient", body: "kill $$" }
        expect: { error: transient, message: signal 15 }
      - send: { to: "direct:strict", body: "yes >&2" }
        expect: { error: rejected, message: more than 1048576 bytes }
      - send: { to: "direct:hasty", body: "sleep 100" }
        expect: { error: timeout, message: killed after 50ms }
