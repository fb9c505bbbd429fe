apiVersion: v1
kind: Pod
metadata:
  name: urgent
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: urgent
      image: localhost/kubelab-toolbox:1
      command: [sleep, infinity]
      resources:
        requests: {cpu: 3}
