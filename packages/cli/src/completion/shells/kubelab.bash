# bash completion for kubelab. macOS ships bash 3.2, so this avoids newer features, and tolerates a missing
# compopt.
_kubelab() {
  local line=${COMP_LINE:0:COMP_POINT} words=() word program current
  # bash splits words at "=" and ":" as well as at spaces. This loop rejoins the parts that had no space
  # between them.
  for word in "${COMP_WORDS[@]:0:COMP_CWORD+1}"; do
    if [[ ${#words[@]} == 0 || $line == [[:space:]]* ]]; then words+=(''); fi
    line=${line#"${line%%[![:space:]]*}"}
    words[${#words[@]}-1]+=${line:0:${#word}}
    line=${line:${#word}}
  done
  words=("${words[@]//[\"\'\\]/}")
  program=${words[0]}
  if [[ $program == \~/* ]]; then program=$HOME/${program:2}; fi
  current=${words[${#words[@]}-1]}

  COMPREPLY=()
  compopt +o default 2>/dev/null
  while IFS=$'\t' read -r word _; do
    if [[ $word == :files ]]; then
      compopt -o default 2>/dev/null
      continue
    fi
    # bash replaces only $2, the text after the last "=" or ":", and inserts the replacement without quoting
    # it.
    word=${word#"${current%"${2//\\/}"}"}
    if [[ $word == *[![:alnum:]_.,/=-]* ]]; then printf -v word %q "$word"; fi
    COMPREPLY+=("$word")
  done < <("$program" completion --suggest -- "${words[@]:1}" 2>/dev/null </dev/null)
}
complete -o default -F _kubelab kubelab
