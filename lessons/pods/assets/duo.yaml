apiVersion: v1
kind: Pod
metadata:
  name: duo
spec:
  # When the Pod is deleted, its containers have this many seconds to exit. The default is 30.
  terminationGracePeriodSeconds: 1
  containers:
    # A web server for the directory /www, on port 8080.
    - name: web
      image: localhost/kubelab-toolbox:1
      command:
        - sh
        - -c
        - |
          mkdir -p /www
          echo "hello from web" > /www/hello.txt
          exec httpd -f -p 8080 -h /www
    # Writes the time to /www/time.txt every second. It exits when the file /tmp/stop exists.
    - name: clock
      image: localhost/kubelab-toolbox:1
      command:
        - sh
        - -c
        - |
          mkdir -p /www
          until [ -e /tmp/stop ]; do date > /www/time.txt; sleep 1; done
