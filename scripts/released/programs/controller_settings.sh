# A dedicated controller has a setting that its broker lacks.
printf '%s\n' controller.quorum.voters=1@localhost:9093 controller.listener.names=CONTROLLER >quorum
kq broker start $(<quorum) process.roles=controller node.id=1 listeners=CONTROLLER://localhost:9093 "log.dirs=$PWD/controller" delete.topic.enable=false >&2
kq broker start $(<quorum) process.roles=broker node.id=2 listeners=PLAINTEXT://localhost:9092 "log.dirs=$PWD/data" >&2
kq topic create kept-by-controller -o name
kq topic delete kept-by-controller --yes
