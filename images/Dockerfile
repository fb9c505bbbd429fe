# The image for all of a lab's containers: the control plane components, and the nodes, which each run their own container engine.
# It contains the files of the npm package. The build context is a checkout, or a copy of the installed package.
# It uses only features of the classic builder, so that it works with docker build, BuildKit, and Compose v1 and v2.
ARG NODE_BASE=node:26-trixie-slim

# Splits the build context into small folders, so that editing a source file does not reinstall everything. Only this stage copies from the
# context directly, because the files that "npm run images" adds are missing in a fresh clone.
FROM ${NODE_BASE} AS context
LABEL kubelab.image=context
WORKDIR /kubelab
COPY . ./
RUN node images/require-node.cjs && mkdir /manifests /steps && if [ -f package-lock.json ]; then node images/sort-context.ts; fi

# npm's settings may hold a token, so npm runs in stages that do not become part of the image.
FROM ${NODE_BASE} AS npm
LABEL kubelab.image=npm
WORKDIR /kubelab
COPY --from=context /manifests ./
COPY --from=context /kubelab/.cache/machine /machine
COPY --from=context /kubelab/images/npm-ci.sh /
ENV NODE_EXTRA_CA_CERTS=/machine/authorities.pem npm_config_userconfig=/machine/npmrc

# The bundle needs no libraries, but the edited sources that "kubelab restart" copies from a checkout do.
FROM npm AS dependencies
ARG NPM_CONFIG_REGISTRY
ARG npm_config_registry
RUN test ! -f package-lock.json || test -d node_modules || sh /npm-ci.sh --omit=dev --omit=optional

# Builds the bundle and the dashboard, unless the build context already contains them, and collects the package's files.
FROM npm AS package
ARG NPM_CONFIG_REGISTRY
ARG npm_config_registry
COPY --from=context /steps /steps
RUN test ! -f /steps/compile || sh /npm-ci.sh --workspaces --include=dev
COPY --from=context /kubelab ./
RUN test ! -f /steps/compile || node scripts/package/build.ts
RUN node -e "for (const path of fs.globSync(require('./package.json').files)) fs.cpSync(path, '/package/' + path, { recursive: true })"

FROM ${NODE_BASE}
LABEL kubelab.image=lab
COPY --from=context /kubelab/images/install-packages.sh /tmp/
RUN sh /tmp/install-packages.sh
ARG NODE_INIT
COPY --from=context /kubelab/images/install-systemd.sh /tmp/
RUN sh /tmp/install-systemd.sh
COPY --from=context /kubelab/.cache/machine/authorities.pem /tmp/
RUN cat /tmp/authorities.pem >>/etc/ssl/certs/ca-certificates.crt && rm /tmp/authorities.pem /tmp/install-*.sh
COPY --from=context /kubelab/images/crictl.sh /usr/bin/crictl
COPY --from=context /kubelab/images/ctr.sh /usr/local/bin/ctr
RUN chmod 755 /usr/bin/crictl /usr/local/bin/ctr && mkdir -p /opt && ln -s /kubelab /opt/kubelab

WORKDIR /kubelab
COPY --from=dependencies /kubelab ./
COPY --from=package /package ./
# Node's cache of compiled code, for edited sources.
ENV NODE_COMPILE_CACHE=/kubelab/.cache
# One malloc arena for all threads saves memory, because glibc holds on to freed memory in each arena.
ENV MALLOC_ARENA_MAX=1
# With a fixed threshold, glibc returns every large allocation to the system when it is freed.
ENV MALLOC_MMAP_THRESHOLD_=131072
RUN sh /kubelab/images/warm.sh
ENTRYPOINT ["sh", "/kubelab/images/member.sh"]
