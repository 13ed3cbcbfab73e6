{{/* Refuses upgrades that would harm the installed cluster. Tools that render without a cluster pass all of these checks. */}}
{{- define "webetcd.checkUpgrade" -}}
{{- $live := include "webetcd.live" . | fromJson -}}
{{- if $live.set -}}
  {{- /* Members that restart one by one with another scheme cannot reach the rest. */ -}}
  {{- $scheme := include "webetcd.peerScheme" . -}}
  {{- if ne (dig "metadata" "annotations" "webetcd/peer-scheme" $scheme $live.set) $scheme -}}
    {{- fail "tls.peer.enabled cannot be changed in a running cluster. Move to a new release with config.follow or restore.from." -}}
  {{- end -}}
  {{- include "webetcd.checkStorage" . -}}
  {{- $from := .Values.restore.from | default "" -}}
  {{- $isOtherBackup := and $from (ne $from (dig "metadata" "annotations" "webetcd/restore-from" $from $live.set)) -}}
  {{- if not $live.set.spec.replicas -}}
    {{- include "webetcd.checkJobs" . -}}
  {{- else if or (include "webetcd.isRestoring" .) $isOtherBackup -}}
    {{- fail "restore.from would stop this running cluster. Restore into a release of another name, or uninstall and delete the volumes first." -}}
  {{- else if $live.ready -}}
    {{- include "webetcd.checkPeerAuthority" . -}}
    {{- include "webetcd.checkQuorum" . -}}
  {{- else if lt (int .Values.size) (include "webetcd.liveSize" . | int) -}}
    {{- fail (cat
      "size cannot be lowered while no pod is ready: only a quorum can remove members, and the pods that would leave may have the only data."
      "Keep the size, and follow \"Recover from a lost quorum\" in docs/kubernetes.md."
      "If this release has never held data, uninstall it, delete its claims, and install it again.") -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{/* The upgrade that starts the members also deletes the Jobs. */}}
{{- define "webetcd.checkJobs" -}}
{{- if not (include "webetcd.isRestoring" .) -}}
  {{- range until (int .Values.size) -}}
    {{- $name := printf "%s-restore-%d" (include "webetcd.name" $) . -}}
    {{- $job := lookup "batch/v1" "Job" $.Release.Namespace $name -}}
    {{- if and $job (not (dig "status" "succeeded" 0 $job)) -}}
      {{- fail (printf "The Job %s has not restored its volume. Wait for it. If it has failed, delete it and upgrade with restore.from." $name) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{/*
Kubernetes replaces the pods from the highest number down, and waits until each new one is ready. It ignores the pods with lower numbers, and
the disruption budget. So the first ready pod stops while all unready pods below it are still away.
*/}}
{{- define "webetcd.checkQuorum" -}}
{{- $live := include "webetcd.live" . | fromJson -}}
{{- $size := include "webetcd.liveSize" . | int -}}
{{- $unready := list -}}
{{- $away := list -}}
{{- range until $size -}}
  {{- if hasKey $live.ready (toString .) -}}
    {{- $away = $unready -}}
  {{- else -}}
    {{- $unready = append $unready (printf "%s-%d" (include "webetcd.name" $) .) -}}
  {{- end -}}
{{- end -}}
{{- $isRolling := ne (dig "spec" "updateStrategy" "type" "" $live.set) "OnDelete" -}}
{{- if and $away $isRolling (le (sub $size (add1 (len $away))) (div $size 2)) (include "webetcd.changesPods" .) -}}
  {{- $patch := printf "%s patch statefulset %s -p" (include "webetcd.kubectl" .) (include "webetcd.name" .) -}}
  {{- fail (join "\n" (list
    (printf "This upgrade would cost the quorum: Kubernetes would stop a ready pod while these are not ready: %s." (join " " $away))
    "Wait until they are ready. If they need this upgrade to become ready, give it to them first:"
    (printf `  %s '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}'` $patch)
    "  (repeat this upgrade)"
    (printf "  %s delete pod %s" (include "webetcd.kubectl" .) (join " " $unready))
    "  (wait until all pods are ready)"
    (printf `  %s '{"spec":{"updateStrategy":{"type":"RollingUpdate","rollingUpdate":{"partition":0}}}}'` $patch))) -}}
{{- end -}}
{{- end }}

{{/* The first pod with a certificate of another authority would be refused by the rest, and the rollout would wait for it for ever. */}}
{{- define "webetcd.checkPeerAuthority" -}}
{{- $wantedName := include "webetcd.tlsSecret" (list . "peer") -}}
{{- range (include "webetcd.live" . | fromJson).set.spec.template.spec.volumes -}}
{{- if eq .name "peer-certificate" -}}
  {{- $used := lookup "v1" "Secret" $.Release.Namespace .secret.secretName -}}
  {{- $authority := dig "data" "ca.crt" "" $used -}}
  {{- $isOfChart := dig "metadata" "annotations" "webetcd/host-names" "" $used -}}
  {{- $isSame := false -}}
  {{- if and $.Values.tls.peer.existingSecret (eq .secret.secretName $wantedName) $isOfChart -}}
    {{- fail (printf "Helm would delete the Secret %s, which it has made. Give tls.peer.existingSecret a copy with another name." $wantedName) -}}
  {{- else if $.Values.tls.peer.existingSecret -}}
    {{- $isSame = lookup "v1" "Secret" $.Release.Namespace $wantedName | dig "data" "ca.crt" "" | eq $authority -}}
  {{- else if $.Values.tls.certManager.enabled -}}
    {{- $isSame = and (eq .secret.secretName $wantedName) (not $isOfChart) -}}
  {{- else -}}
    {{- $isSame = lookup "v1" "Secret" $.Release.Namespace (printf "%s-ca" $wantedName) | dig "data" "tls.crt" "" | eq $authority -}}
  {{- end -}}
  {{- if and $authority (not $isSame) -}}
    {{- fail (join "\n" (list
      "The CA of the peer port cannot be changed pod by pod: members with the old one and the new one refuse each other."
      "Stop all members, and then repeat this upgrade. The volumes keep the data, and clients wait until the members are back:"
      (printf "  %s delete statefulset %s --cascade=foreground" (include "webetcd.kubectl" $) (include "webetcd.name" $)))) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Kubernetes allows no change of the claim template, and its error names no way out. */}}
{{- define "webetcd.checkStorage" -}}
{{- $live := include "webetcd.live" . | fromJson -}}
{{- $claim := (first $live.set.spec.volumeClaimTemplates).spec -}}
{{- $old := include "webetcd.bytes" $claim.resources.requests.storage | int64 -}}
{{- $new := include "webetcd.bytes" .Values.storage.size | int64 -}}
{{- $name := include "webetcd.name" . -}}
{{- $kubectl := include "webetcd.kubectl" . -}}
{{- $orphan := printf "  %s delete statefulset %s --cascade=orphan" $kubectl $name -}}
{{- if gt $new $old -}}
  {{- $claims := list -}}
  {{- range $index, $_ := $live.claims }}{{ $claims = append $claims (printf "data-%s-%s" $name $index) }}{{ end -}}
  {{- fail (join "\n" (list
    "storage.size cannot be raised by an upgrade alone. Run these commands, which leave the pods running, and then repeat this upgrade:"
    (printf `  %s patch pvc %s -p '{"spec":{"resources":{"requests":{"storage":"%s"}}}}'` $kubectl (join " " $claims) .Values.storage.size)
    $orphan)) -}}
{{- else if or (lt $new $old) (ne ($claim.storageClassName | default "") (.Values.storage.className | default "")) -}}
  {{- fail (join "\n" (list
    (printf "The volumes have %s and the class %q, and can neither shrink nor change it." $claim.resources.requests.storage ($claim.storageClassName | default ""))
    "To get other volumes, run this command, repeat this upgrade, and follow \"Empty a volume\" in docs/kubernetes.md for one pod after the other:"
    $orphan)) -}}
{{- end -}}
{{- end }}

{{/* A quantity of Kubernetes in bytes. The API server stores 1.5Gi as 1536Mi, and a fraction of a byte with the unit m. */}}
{{- define "webetcd.bytes" -}}
{{- $units := dict "m" 0.001 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 -}}
{{- $units = merge $units (dict "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624) -}}
{{ mulf (regexFind "^[0-9.]+" (toString .)) (get $units (regexFind "[a-zA-Z]*$" (toString .))) | int64 }}
{{- end }}
