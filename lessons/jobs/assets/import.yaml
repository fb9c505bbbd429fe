apiVersion: batch/v1
kind: Job
metadata:
  name: import
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: import
          image: localhost/kubelab-toolbox:1
          command: [sh, -c, 'echo "there is nothing to import"; exit 1']
