apiVersion: v1
kind: Pod
metadata:
  name: first
spec:
  schedulerName: mine
  terminationGracePeriodSeconds: 1
  containers:
    - name: first
      image: localhost/kubelab-toolbox:1
      command: [sleep, infinity]
