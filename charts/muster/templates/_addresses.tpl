{{- /* muster.ipv4 converts an IPv4 address to a number. It returns nothing for other text. */ -}}
{{- define "muster.ipv4" -}}
{{- if regexMatch `^((25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])[.]){4}$` (printf "%s." .) -}}
{{- $number := 0 -}}
{{- range splitList "." . -}}
{{- $number = add (mul $number 256) (atoi .) -}}
{{- end -}}
{{ $number }}
{{- end -}}
{{- end -}}

{{- /* muster.ipv4Range converts an IPv4 range, network or address to "FIRST LAST", as numbers. It returns nothing for
     other text. */ -}}
{{- define "muster.ipv4Range" -}}
{{- $ends := splitList "-" (regexReplaceAll `/(3[0-2]|[12]?[0-9])$` . "") -}}
{{- $first := include "muster.ipv4" (first $ends) -}}
{{- $last := include "muster.ipv4" (last $ends) -}}
{{- if and $first $last (le (len $ends) (contains "/" . | ternary 1 2)) (le (int64 $first) (int64 $last)) -}}
{{- if contains "/" . -}}
{{- $size := 1 -}}
{{- range until (sub 32 (splitList "/" . | last | atoi) | int) -}}
{{- $size = mul $size 2 -}}
{{- end -}}
{{- $first = mul (div $first $size) $size -}}
{{- $last = add $first $size -1 -}}
{{- end -}}
{{ $first }} {{ $last }}
{{- end -}}
{{- end -}}

{{- /* muster.refuseOverlap fails if a range overlaps one of the load balancer's ranges. Its argument is
     (list RANGES "FIRST LAST" DESCRIPTION). RANGES maps each entry of loadBalancer.addresses to "FIRST LAST". */ -}}
{{- define "muster.refuseOverlap" -}}
{{- $other := index . 1 | splitList " " -}}
{{- $description := last . -}}
{{- range $text, $range := first . -}}
{{- $own := splitList " " $range -}}
{{- if and (le (first $own | int64) (last $other | int64)) (le (first $other | int64) (last $own | int64)) -}}
{{- fail (printf "invalid loadBalancer.addresses: %s overlaps %s: use addresses that nothing else uses" $text $description) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* muster.refuseOtherLoadBalancer fails if the cluster has a load balancer. MetalLB would replace the addresses
     that the other load balancer has assigned. The argument is MetalLB's namespace. */ -}}
{{- define "muster.refuseOtherLoadBalancer" -}}
{{- $namespace := . -}}
{{- $fix := "leave loadBalancer.addresses empty, and Muster uses that load balancer" -}}
{{- if not (lookup "apps/v1" "DaemonSet" $namespace (printf "%s-speaker" $namespace)) -}}
{{- range (lookup "apps/v1" "DaemonSet" "" "").items -}}
{{- if contains "METALLB_NODE_NAME" (toJson .spec.template.spec.containers) -}}
{{- fail (printf "the cluster already has MetalLB (DaemonSet %s/%s): %s" .metadata.namespace .metadata.name $fix) -}}
{{- end -}}
{{- end -}}
{{- range (lookup "v1" "Service" "" "").items -}}
{{- $fromMetalLB := dig "metadata" "annotations" "metallb.io/ip-allocated-from-pool" "" . -}}
{{- if and (dig "status" "loadBalancer" "ingress" list .) (not .spec.loadBalancerClass) (not $fromMetalLB) -}}
{{- fail (printf "the cluster already has a load balancer, which gave an address to Service %s/%s: %s" .metadata.namespace .metadata.name $fix) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* muster.displacedServices lists the Services whose IPv4 address from MetalLB is not in loadBalancer.addresses. */ -}}
{{- define "muster.displacedServices" -}}
{{- $addresses := (.Values.loadBalancer).addresses | default list -}}
{{- $displaced := list -}}
{{- range $service := and $addresses (lookup "v1" "Service" "" "").items -}}
{{- if eq "default" (dig "metadata" "annotations" "metallb.io/ip-allocated-from-pool" "" .) -}}
{{- range dig "status" "loadBalancer" "ingress" list . -}}
{{- $number := include "muster.ipv4" (.ip | default "") | int64 -}}
{{- $kept := not $number -}}
{{- range kindIs "slice" $addresses | ternary $addresses (list $addresses) -}}
{{- $ends := toString . | nospace | include "muster.ipv4Range" | splitList " " -}}
{{- $kept = or $kept (and (le (first $ends | int64) $number) (le $number (last $ends | int64))) -}}
{{- end -}}
{{- if not $kept -}}
{{- $displaced = append $displaced (printf "%s/%s (%s)" $service.metadata.namespace $service.metadata.name .ip) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{ join ", " $displaced }}
{{- end -}}
