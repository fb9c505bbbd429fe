#!/bin/bash
. /opt/lesson/check.sh

response=$(inside client -- wget -q -T 3 -O - http://api)
[[ $response == 'Tea costs'* ]] || fail "The Pod client does not get the price.$(unapplied shop.yaml 'resourceNames.*prices')"
account=$(get deployment api -o jsonpath='{.spec.template.spec.serviceAccountName}')
for request in 'get configmap/api-code' {list,watch,create,deletecollection}' configmaps' {update,patch,delete}' configmap/prices'; do
  # shellcheck disable=SC2086 # a list of words
  [[ $(kubectl auth can-i $request --request-timeout=5s --as="system:serviceaccount:default:${account:-default}") == no* ]] ||
    fail "The request works, but the server may also $request."
done
echo "$response The server has no access to other ConfigMaps."
