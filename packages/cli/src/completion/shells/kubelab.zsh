#compdef kubelab
_kubelab() {
  local program=${(Q)words[1]} line
  local -a matches
  [[ $program == '~/'* ]] && program=$HOME/${program:2}
  for line in ${(f)"$("$program" completion --suggest -- "${(@Q)words[2,CURRENT-1]}" "${(Q)PREFIX}" 2>/dev/null </dev/null)"}; do
    if [[ $line == :files ]]; then
      compset -P 1 '--*='
      _files
      return
    fi
    # _describe takes "value:description".
    line=${${line//\\/\\\\}//:/\\:}
    matches+=("${line/$'\t'/:}")
  done
  _describe kubelab matches
}

if [[ ${funcstack[1]-} == _kubelab ]]; then
  # zsh has loaded this file from $fpath.
  _kubelab "$@"
else
  (( $+functions[compdef] )) || { autoload -Uz compinit && compinit -i }
  compdef _kubelab kubelab
fi
