#!/bin/bash
kubectl create namespace house
mkdir copy
for thing in door=shut lamp=off window=shut; do
  kubectl create configmap "${thing%=*}" -n house --from-literal=state="${thing#*=}"
  echo "${thing#*=}" > "copy/${thing%=*}"
done
# Wait for this automatically created ConfigMap, so that it is older than the resourceVersion saved below. The
# label added next lets the lesson list only its own ConfigMaps.
kubectl wait -n house --for=create configmap/kube-root-ca.crt --timeout=60s
kubectl label configmap -n house door lamp window part-of=house
kubectl get --raw /api/v1/namespaces/house/configmaps | jq -r .metadata.resourceVersion | tee /var/tmp/first-version > version

visitors=(baker doctor plumber postman teacher)
echo "${visitors[RANDOM % 5]}" > /var/tmp/visitor
kubectl patch configmap door -n house -p "{\"data\": {\"state\": \"opened by the $(cat /var/tmp/visitor)\"}}"
kubectl patch configmap door -n house -p '{"data": {"state": "shut"}}'
