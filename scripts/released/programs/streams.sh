# The stream processing guide: run, query, restart and reset an application. One partition of orders stays quiet.
broker localhost:9092
kq topic create lines counts totals && kq topic create orders -p 2
echo 'hello kq hello' | kq produce lines; orders | kq produce orders -p 0 -i ndjson --yes
background first streams run words.js
eventually 'hello.*2' kq streams state words counts hello
kq streams status words -o json # varies
kq consume totals -n 2 --idle-timeout 30s
kq streams reset words --execute
stop first; cat first.code
echo hello | kq produce lines; background second streams run words.js
eventually 'hello.*3' kq streams state words counts hello
stop second; kq streams reset words --execute --force # varies
kq topic list -o name
