#!/bin/sh
# The entry point of Compose's services "kubelab", "kubectl" and "shell": tools.sh kubelab|kubectl|shell
# ARGUMENT... It runs the tool as the owner of the clone, so that the files that it writes belong to that
# user.
set -e
tool=$1
shift

project=$KUBELAB_COMPOSE_FOLDER
uid=$(stat -c %u "$project/docker-compose.yml") gid=$(stat -c %g "$project/docker-compose.yml")
groups=$(stat -c %g /var/run/docker.sock 2>/dev/null || echo "$gid")

# The home folder keeps Helm, its repositories, kubectl's cache and the shell's history between two
# containers.
export HOME="$project/lab/home" KUBECONFIG="$project/lab/kubeconfig"
[ -f "$KUBECONFIG" ] || [ -d "$HOME" ] || HOME=/tmp

case $tool in
  kubelab) set -- sh /kubelab/images/member.sh kubelab "$@" ;;
  kubectl) set -- kubectl "$@" ;;
  shell)
    prefix=/usr/local rc=/etc/bash.bashrc
    # With "docker compose run --user", the image's folders are not writable.
    if [ "$(id -u)" != 0 ]; then
      prefix=$(mktemp -d)
      rc=$prefix/bashrc PATH=$prefix/bin:$PATH
      mkdir "$prefix/bin"
      echo '[ ! -f ~/.bashrc ] || . ~/.bashrc' >"$rc"
      [ $# -gt 0 ] || set -- bash --rcfile "$rc"
    fi
    printf '#!/bin/sh\nexec sh /kubelab/images/member.sh kubelab "$@"\n' >"$prefix/bin/kubelab"
    printf '#!/bin/sh\nexec kubelab helm "$@"\n' >"$prefix/bin/helm"
    chmod 755 "$prefix/bin/kubelab" "$prefix/bin/helm"
    # Helm may not be downloaded yet, so its completion is loaded at the first Tab.
    mkdir -p "$prefix/share/bash-completion/completions"
    echo 'eval "$(helm completion bash </dev/null 2>/dev/null)"' >"$prefix/share/bash-completion/completions/helm"
    cat >>"$rc" <<'RC'
. /usr/share/bash-completion/bash_completion
eval "$(kubectl completion bash)"
. /kubelab/packages/cli/src/completion/shells/kubelab.bash
PS1='kubelab:\w\$ '
RC
    # The second variable keeps "kubelab helm" from taking the script above for an installed Helm.
    export KUBELAB_COMPOSE_SHELL=1 KUBELAB_HELM_CALLED="$prefix/bin/helm"
    [ $# -gt 0 ] || set -- bash
    ;;
esac

# The container must outlast the process that starts members again after an interrupted command.
[ "$tool" = kubectl ] || set -- sh -c 'trap : HUP INT TERM; "$@"; code=$?
while grep -qsa "KUBELAB_[F]INISHER=" /proc/[0-9]*/environ; do sleep 0.1; done
exit $code' sh "$@"

# With "docker compose run --user", the user has already been chosen.
[ "$(id -u)" = 0 ] || exec "$@"
grep -q "^[^:]*:[^:]*:$uid:" /etc/passwd || echo "user:x:$uid:$gid::$HOME:/bin/bash" >>/etc/passwd
exec setpriv --reuid="$uid" --regid="$gid" --groups="$groups" "$@"
