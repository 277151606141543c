# The commands that take paths, load a user's code or take over the screen.

start_broker --console
echo '{"id":1,"item":"pear"}' >orders.jsonl
quietly kq produce orders '.\orders.jsonl'
prints "SQL on a file" pear kq sql "SELECT orders.item FROM 'D:\\my commands\\orders.jsonl'"
prints "a secret outside the profile" 'cannot keep other users from reading' kq backup create --to 'D:\my commands\my backup'
quietly kq topic delete orders --yes
quietly kq backup restore --from 'file:///D:/my commands/my backup' --topic orders --execute
expect "backup and restore" "$(cat orders.jsonl)" "$(records orders)"
prints "the console" 'orders' curl -s --noproxy '*' -H 'origin: http://127.0.0.1:9404' --json '{"command": "topic list"}' http://127.0.0.1:9404/api/run
prints "a daemon" 'in the background on Windows' kq kafka-server-start.sh -daemon orders.jsonl

cp "$root/examples/word_count.ts" .
quietly kq topic create lines counts
echo Hello | quietly kcat -b 127.0.0.1:9092 -P -t lines
in_console streams kq streams run 'D:\my commands\word_count.ts' --override commit.interval.ms=100
has_counted() { [ "$(records counts -f %k)" = hello ]; }
succeeds "a stream application" eventually has_counted
expect "Ctrl-C stops it" 130 "$(ctrl_c streams)"

in_console top kq top
succeeds "kq top" eventually grep -a orders top.log
expect "a key leaves it" 0 "$(press top q)"
