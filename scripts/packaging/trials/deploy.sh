# The compose files and the Helm chart are checked by their own tools, and their containers run in namespaces.
# helm, docker-compose and kubernetes-validate must be on the PATH: conda-forge has the first two (kubernetes-helm,
# docker-compose), PyPI the third.

needs skopeo umoci iproute2 openssl kcat
chart=$root/deploy/helm/kq
secured=tls.secretName=tls,scram.secretName=scram,metrics.enabled=true
quietly helm lint --strict "$chart"
quietly helm lint --strict "$chart" --set "$secured,metrics.podMonitor=true,metrics.alerts=true,metrics.dashboard=true"
# Kubernetes has no schema for a PodMonitor.
for values in replicas=3 replicas=1,controllers=1,storage.className=fast "$secured"; do
  helm template kq "$chart" --set "$values" >"$work/rendered.yaml"
  succeeds "Kubernetes' schemas accept the chart with $values" kubernetes-validate --strict "$work/rendered.yaml"
done
made image
unpack_image
set -- "$root/scripts/deno" run --quiet --cached-only --frozen -A --config "$root/deno.json" "$root/scripts/packaging/containers/scenarios.ts"
for scenario in $("$@"); do
  mkdir "$work/$scenario"
  succeeds "$scenario" $apart --mount-proc "$@" "$work/bundle" "$work/$scenario" "$scenario"
done

# try_compose FILE: the last line that the runner prints.
try_compose() { "$root/scripts/packaging/try_compose" "$@" 2>&1 | tail -n 1 | cut -d : -f 1; }
sample=$root/testdata/compose/init-job.yaml
expect "a compose file for another image works" works "$(try_compose "$sample")"
expect "a failed init job is reported" fails "$(REPLICAS=2 try_compose "$sample")"
