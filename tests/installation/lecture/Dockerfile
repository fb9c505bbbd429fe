FROM kubelab-test/web:1
ARG VERSION
ENV VERSION=$VERSION
COPY visit.sh /www/cgi-bin/visit
RUN chmod 755 /www/cgi-bin/visit
