# The startup file of a lesson's shell.
# shellcheck shell=bash
export KUBELAB_LESSON=1 EDITOR=vi
PS1='\[\e[1;32m\]\h\[\e[0m\]:\w\$ '

# kubectl's completion script needs the bash-completion package, which may be missing, so this queries kubectl
# directly.
_kubectl_words() {
  local line=${COMP_LINE:0:COMP_POINT} words answers
  read -ra words <<<"$line"
  [[ $line != *' ' ]] || words+=('')
  answers=$(kubectl __completeNoDesc "${words[@]:1}" 2>/dev/null)
  # The last line is ":N", where N is a bit mask. The bit with the value 2 suppresses the space after the
  # word.
  [[ $answers =~ :([0-9]+)$ ]] && ((BASH_REMATCH[1] & 2)) && compopt -o nospace
  local typed=${words[-1]##*=}
  mapfile -t COMPREPLY < <(compgen -W "$(sed '/^:/d; s/[^[:alnum:]/:=.,_-]//g' <<<"$answers")" -- "$typed")
}
complete -o default -F _kubectl_words kubectl k
complete -W 'status kill stop start pause resume cut reconnect logs why trace save saves reset learn check hint solution next back repeat again
  node01 etcd-1 etcd-2 etcd-3 apiserver-1 scheduler-1 controller-manager-1' kubelab

[ ! -f /run/lesson/runs/session ] || . /run/lesson/runs/session
# shellcheck source=/dev/null
[ ! -f ~/.bashrc ] || . ~/.bashrc
