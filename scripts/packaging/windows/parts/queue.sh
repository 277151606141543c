# kq queue work: a job's input, Ctrl-C, a timeout, and a worker that is killed.

start_broker --override share.coordinator.state.topic.num.partitions=1
printf 'one\ntwo\n' | quietly kq produce jobs
cat >job.py <<'END'
import os, sys, time
value = sys.stdin.read()
open("started", "w").close()
while not os.path.exists("go"):
    time.sleep(0.2)
with open("done", "a") as done:
    done.write(value + " ")
END
# The batch file makes Python a grandchild of the worker.
printf '@python job.py\r\n' >job.cmd
worker=(kq queue work jobs --from-beginning --timeout 60s --group)

touch go
quietly "${worker[@]}" all --until-empty -- '.\job'
expect "each job gets its record" "one two " "$(cat done)"
prints "a missing program" 'no such executable file' "${worker[@]}" all -- missing

rm go started done
in_console worker "${worker[@]}" interrupted -- python job.py
eventually test -e started
(sleep 3 && touch go) &
expect "Ctrl-C stops the worker" 0 "$(ctrl_c worker)"
expect "the running job finishes" "one " "$(cat done)"

rm go started
prints "a timeout" 'timed out' "${worker[@]}" slow --job-timeout 10s -n 1 -- '.\job.cmd'
succeeds "the timeout ends the job's children" eventually is_gone 'job\.py'

rm started
"${worker[@]}" killed -- '.\job.cmd' >killed.log 2>&1 &
eventually test -e started
kill -9 $(pids_of 'deno\.exe.*queue work')
succeeds "a job ends with its worker" eventually is_gone 'job\.py'
