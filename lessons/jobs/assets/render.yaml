apiVersion: batch/v1
kind: Job
metadata:
  name: render
spec:
  template:
    spec:
      # The kubelet does not restart the container when it exits.
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers:
        - name: render
          image: localhost/kubelab-toolbox:1
          command: [sh, -c, 'echo "$(date +%T) begins"; sleep 2; echo "$(date +%T) is done"']
