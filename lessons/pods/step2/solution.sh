#!/bin/bash
cat > duo.yaml <<'END'
apiVersion: v1
kind: Pod
metadata:
  name: duo
spec:
  terminationGracePeriodSeconds: 1
  volumes:
    - name: pages
      emptyDir: {}
  containers:
    - name: web
      image: localhost/kubelab-toolbox:1
      volumeMounts:
        - name: pages
          mountPath: /www
      command: [sh, -c, 'echo "hello from web" > /www/hello.txt; exec httpd -f -p 8080 -h /www']
    - name: clock
      image: localhost/kubelab-toolbox:1
      volumeMounts:
        - name: pages
          mountPath: /www
      command: [sh, -c, 'until [ -e /tmp/stop ]; do date > /www/time.txt; sleep 1; done']
END
kubectl replace --force -f duo.yaml
kubectl wait --for=condition=Ready pod/duo --timeout=120s
