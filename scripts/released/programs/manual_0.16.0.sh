# The shell examples that the manual of 0.16.0 added.

## repartition
broker localhost:9092
kq topic create payments --partitions 3
seq -f 'user-%g:paid' 60 | kq produce payments -k : -X partitioner=consistent_random
kq consume payments --until-end -f '%p %k\n' | sort
kq topic copy payments payments-v2 --repartition --partitions 6 --dry-run
kq topic copy payments payments-v2 --repartition --partitions 6
kq consume payments-v2 --until-end -f '%p %k\n' | sort
kq topic copy payments payments-v3 --repartition --partitions 4 --partitioner fnv1a_random -o json # varies
kq consume payments-v3 --until-end -f '%p %k\n' | sort
kq topic producers payments -o json # varies

## checks
cluster localhost:9092 localhost:9192
kq wait cluster --nodes 2 --healthy
kq wait cluster --nodes 3 --for 100ms
kq cluster health --require-checks -o json # varies
