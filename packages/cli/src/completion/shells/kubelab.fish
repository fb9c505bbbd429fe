# fish completion for kubelab.
function __kubelab_complete
    set -l words (commandline -opc)
    set -l typed (commandline -ct)
    set -l current (string unescape -- "$typed")
    set -l program (string replace -r -- '^~(?=/)' $HOME $words[1])
    set -e words[1]
    type -q -- $program; or return
    for line in ($program completion --suggest -- $words "$current" 2>/dev/null </dev/null)
        if test "$line" = :files
            # To get file names, complete a nonexistent command. fish suggests file names for any command that it does not know.
            complete -C "__kubelab_files $typed"
        else
            printf '%s\n' $line
        end
    end
end
complete -c kubelab -e
complete -c kubelab -f -a '(__kubelab_complete)'
