# The commands that start other servers: a local cluster, an ensemble and kq run.

start_server cluster kq cluster start --data 'D:\my clusters\données'
quietly kq topic create orders --replication-factor 3
seq 3 | quietly kcat -b 127.0.0.1:9092 -P -t orders
expect "Ctrl-C stops the cluster" 130 "$(ctrl_c cluster)"
expect "all brokers shut down cleanly" 3 "$(find . -name .kafka_cleanshutdown | wc -l)"
start_server cluster kq cluster start --data données
expect "the records after a restart" "1 2 3" "$(records orders | xargs)"
kill -9 $(pids_of 'deno\.exe.*cluster start')
succeeds "the servers end with their parent" eventually is_gone 'deno\.exe'

in_console ensemble kq coordinator start --ensemble 3
eventually grep -aE ':[0-9]+,127' ensemble.log
servers=$(grep -aoE '(127.0.0.1:[0-9]+,?){3}' ensemble.log | tail -n 1)
quietly kq zk create /greeting hello -z "$servers"
expect "the ensemble" hello "$(output kq zk get /greeting -z "$servers")"
expect "Ctrl-C stops the ensemble" 130 "$(ctrl_c ensemble)"

test_folders() { find "$machine/root/.wine/drive_c/users" -name 'kq-test-*' | wc -l; }
before=$(test_folders)
printf '@echo %%KAFKA_SECURITY_PROTOCOL%% %%1\r\n@exit /b 7\r\n' >'my test.cmd'
expect "kq run" $'SASL_SSL "a b"\nexit code 7' "$(output kq run --brokers 3 --tls --sasl -- '.\my test.cmd' 'a b' 2>&1 | tr -d '\r')"
expect "kq run deletes its data" "$before" "$(test_folders)"
