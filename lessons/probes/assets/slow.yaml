apiVersion: v1
kind: Pod
metadata:
  name: slow
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: slow
      image: localhost/kubelab-toolbox:1
      # This server needs eight seconds before it listens.
      command: [sh, -c, 'sleep 8; hostname > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']
      livenessProbe:
        httpGet: {path: /, port: 8080}
        periodSeconds: 1
        failureThreshold: 2
