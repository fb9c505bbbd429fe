apiVersion: v1
kind: Pod
metadata:
  name: web
spec:
  nodeName: node01
  terminationGracePeriodSeconds: 1
  # Without these tolerations, the Pod would be evicted while its node is NotReady.
  tolerations:
    - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute}
    - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute}
  containers:
    - name: web
      image: localhost/kubelab-toolbox:1
      command: [sh, -c, 'echo "web is up" > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']
