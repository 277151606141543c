{{/* Fails if the values contradict each other. Takes the chart's context as `root`, and `settings`. */}}
{{- define "kq.checkValues" -}}
{{- $values := .root.Values -}}
{{- range $key, $_ := include "kq.labels" .root | fromYaml -}}
{{- if hasKey ($values.podLabels | default dict) $key -}}
{{- fail (printf "podLabels must not contain %s, which the chart sets" $key) -}}
{{- end -}}
{{- end -}}
{{- if gt (list ($values.rack).podLabel ($values.rack).perPod (get .settings "broker.rack") | compact | len) 1 -}}
{{- fail "Set only one of rack.podLabel, rack.perPod and broker.rack in config" -}}
{{- end -}}
{{- with ($values.rack).perPod -}}
{{- if lt (len .) (int $values.replicas) -}}
{{- fail (printf "rack.perPod needs a zone for each of the %d pods, but has %d" (int $values.replicas) (len .)) -}}
{{- end -}}
{{- end -}}
{{- if ($values.externalAccess).enabled -}}
{{- $protocol := include "kq.protocolOf" (list "EXTERNAL" (get .settings "listener.security.protocol.map")) -}}
{{- if not $protocol -}}
{{- fail "externalAccess needs the listener EXTERNAL in listener.security.protocol.map: add it in config" -}}
{{- end -}}
{{- $clientAuth := get .settings "listener.name.external.ssl.client.auth" | default (get .settings "ssl.client.auth") | toString -}}
{{- $isAuthenticated := or (hasPrefix "SASL_" $protocol) (and (eq $protocol "SSL") (eq $clientAuth "required")) -}}
{{- if not (or $isAuthenticated $values.externalAccess.allowUnauthenticated) -}}
{{- fail "externalAccess would admit clients without authentication. Install with scram.secretName or tls.secretName, or set externalAccess.allowUnauthenticated=true" -}}
{{- end -}}
{{- $count := $values.externalAccess.addresses | default list | len -}}
{{- if lt $count (int $values.replicas) -}}
{{- fail (printf "externalAccess.addresses needs a HOST:PORT for each of the %d pods, but has %d" (int $values.replicas) $count) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Fails if an upgrade changes what a running cluster cannot change. Takes the chart's context as `root`, and `settings`. */}}
{{- define "kq.checkUpgrade" -}}
{{- $root := .root -}}
{{- $name := include "kq.name" $root -}}
{{- if $root.Release.IsUpgrade -}}
{{- range $set := (lookup "apps/v1" "StatefulSet" $root.Release.Namespace "").items -}}
{{- $labels := $set.metadata.labels | default dict -}}
{{- $app := get $labels "app.kubernetes.io/name" -}}
{{- /* Chart 0.1.0 has no kq/chart label, and its name label is kq under any alias. */ -}}
{{- $isOwn := hasKey $labels "kq/chart" | ternary (eq (get $labels "kq/chart") $root.Chart.Name) (eq $app "kq") -}}
{{- if and (eq (get $labels "app.kubernetes.io/instance") $root.Release.Name) $isOwn -}}
{{- if ne $set.metadata.name $name -}}
{{- fail (printf "The upgrade would rename the StatefulSet %s to %s, which starts an empty cluster. Set fullnameOverride=%s and nameOverride=%s" $set.metadata.name $name $set.metadata.name $app) -}}
{{- end -}}
{{- $installed := dict -}}
{{- range (first $set.spec.template.spec.containers).env }}{{ $_ := set $installed .name (.value | default "") }}{{ end -}}
{{- include "kq.checkSettings" (dict "root" $root "settings" $.settings "installed" $installed) -}}
{{- include "kq.checkStorage" (dict "root" $root "claim" (first $set.spec.volumeClaimTemplates).spec) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Compares `settings` with the variables in `installed`: old and new pods must work together. */}}
{{- define "kq.checkSettings" -}}
{{- $message := "The upgrade would change %s from %s to %s, which a running cluster cannot do. Keep %s as they were installed (see helm get values)" -}}
{{- $key := "controller.quorum.voters" -}}
{{- $old := get .installed (include "kq.variable" $key) -}}
{{- if and $old (ne $old (get .settings $key)) -}}
{{- fail (printf $message $key $old (get .settings $key) "controllers and clusterDomain") -}}
{{- end -}}
{{- $key = "listener.security.protocol.map" -}}
{{- $old = get .installed (include "kq.variable" $key) -}}
{{- $new := get .settings $key -}}
{{- range list "CLIENT" "INTERNAL" "CONTROLLER" -}}
{{- if and $old (ne (include "kq.protocolOf" (list . $old)) (include "kq.protocolOf" (list . $new))) -}}
{{- fail (printf $message $key $old $new "tls.secretName and scram.secretName") -}}
{{- end -}}
{{- end -}}
{{- $oldUser := get .installed "KAFKA_CONTROLLER_USER" -}}
{{- $newUser := include "kq.nodeUser" .root -}}
{{- range .root.Values.env }}{{ if eq .name "KAFKA_CONTROLLER_USER" }}{{ $newUser = $oldUser }}{{ end }}{{ end -}}
{{- if and .root.Values.scram.secretName $oldUser (ne $oldUser $newUser) -}}
{{- if not (get .installed (include "kq.variable" "super.users") | nospace | splitList ";" | has (print "User:" $newUser)) -}}
{{- fail (printf "The running pods would deny the requests of scram.nodeUser %s. Add that user to scram.superUsers in an upgrade of its own first" $newUser) -}}
{{- end -}}
{{- if not (get .settings "super.users" | nospace | splitList ";" | has (print "User:" $oldUser)) -}}
{{- fail (printf "The new pods would deny the requests of the running pods. Add %s to scram.superUsers in this upgrade" $oldUser) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Compares the storage values with the installed `claim`. Sizes in different units are left to the API server. */}}
{{- define "kq.checkStorage" -}}
{{- $storage := .root.Values.storage -}}
{{- $old := toString .claim.resources.requests.storage -}}
{{- $new := toString $storage.size -}}
{{- $isResized := and (ne $old $new) (eq (regexReplaceAll "^[0-9]+" $old "") (regexReplaceAll "^[0-9]+" $new "")) -}}
{{- if or $isResized (ne (.claim.storageClassName | default "") ($storage.className | default "")) -}}
{{- fail (printf "Kubernetes cannot change the storage.size or storage.className of a StatefulSet. Run kubectl delete statefulset %s --namespace %s --cascade=orphan, which keeps the pods, and upgrade again. Existing volumes do not change: see docs/operate/kubernetes-operations.md" (include "kq.name" .root) .root.Release.Namespace) -}}
{{- end -}}
{{- end -}}

{{/* Takes a listener's name and a listener.security.protocol.map. Empty if the map lacks the listener. */}}
{{- define "kq.protocolOf" -}}
{{- $prefix := print (first .) ":" -}}
{{- range last . | nospace | upper | splitList "," -}}
{{- if hasPrefix $prefix . }}{{ trimPrefix $prefix . }}{{ end -}}
{{- end -}}
{{- end -}}
