# What deb.sh does inside the new Debian.
. /opt/trials/shared.sh
kind=deb work=/tmp results=/tmp/results
trap 'cat "$results"' EXIT

succeeds "it installs" dpkg -i /kq.deb
counted /opt/smoke /usr/bin/kq
expect "systemd takes the units" "" "$(output systemd-analyze verify kq.service kq-coordinator.service kq-backup.service kq-backup.timer kq-capture.service 2>&1)"
expect "man finds a command's page" 1 "$(man kq topic-create | grep -c '^ *kq-topic-create - ')"

install -d -o kq /var/lib/kq
setpriv --reuid kq --regid kq --clear-groups kq broker start /etc/kq/server.properties 2>/tmp/broker.log &
broker=$!
await_broker kq topic create orders
group='a:b $(touch ran)'
quietly kq offset reset "$group" --topic orders --to-earliest --execute

# typed SHELL: what a line gives that is written with Tab, at a terminal.
typed() {
  rm -f /tmp/typed
  tmux -L "$1" new-session -d -c /tmp "$1 -l"
  until tmux -L "$1" capture-pane -p | grep -q '#'; do sleep 0.1; done
  tmux -L "$1" send-keys 'kq gro' Tab 'li' Tab '--timeout 1m -o na' Tab a: Tab ' >/tmp/typed; exit' Enter
  for _ in $(seq 600); do tmux -L "$1" has-session 2>/dev/null && sleep 0.1; done
  cat /tmp/typed
}
mount -t devpts -o newinstance devpts /dev/pts
mount --bind /dev/pts/ptmx /dev/ptmx
echo 'autoload -U compinit; compinit' >~/.zshrc
# Else fish reads all manual pages at its first start.
mkdir -p ~/.local/share/fish/generated_completions
for shell in bash zsh fish; do
  expect "$shell completes commands, choices and names" "$group" "$(typed $shell)"
done
expect "no name is run" "" "$(ls /tmp/ran 2>/dev/null)"
kill "$broker"
wait "$broker"
expect "SIGTERM stops it cleanly" 0 $?

echo "# mine" >>/etc/kq/server.properties
succeeds "it upgrades" dpkg -i /kq.deb
expect "an upgrade keeps the configuration" "# mine" "$(tail -n 1 /etc/kq/server.properties)"
succeeds "it can be purged" dpkg --purge kq
expect "a purge leaves the data alone" /var/lib/kq/orders-0 "$(ls -d /usr/*/kq /etc/kq /var/lib/kq/orders-0 2>/dev/null)"
