# Jobs whose settings come from a client file or a profile.
broker localhost:9092
seq 10 | kq produce orders
echo group.id=cron >cron.properties; twice kq consume orders --until-end --command-config cron.properties --commit
kq offset export cron
echo group.id=steps >steps.properties; for run in 1 2; do kq consume orders -n 2 --command-config steps.properties --commit; done
twice kq consume orders --until-end -X group.id=flag
echo enable.auto.commit=false >manual.properties; twice kq consume orders -g own --until-end --command-config manual.properties
mkdir -p .config/kq; printf '[profiles.p]\n"bootstrap.servers"="localhost:9092"\n"group.id"="p"\n' >.config/kq/config.toml; twice kq consume orders --until-end --profile p
echo transactional.id=load >load.properties; printf 'a:1\nb\n' | put -k : --command-config load.properties
echo group.id=java >java.properties; for run in 1 2; do kq kafka-console-consumer.sh --bootstrap-server localhost:9092 --topic orders --from-beginning --max-messages 2 --consumer.config java.properties; done
echo group.id=queue >queue.properties; kq consume orders --share --from-beginning -n 2 --command-config queue.properties --commit
echo group.id=app >app.properties; kq consume orders -s 7 --until-end --command-config app.properties --no-commit
echo group.id=dump >dump.properties; twice kq consume orders --from-beginning --until-end --command-config dump.properties --no-commit
