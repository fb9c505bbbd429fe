import { existsSync } from 'node:fs';
import { UsageError } from '@kubelab/component-base';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import { type OpenLab, openLab, requireMember } from '@kubelab/lab';
import { describeLab, type MemberPlan } from '@kubelab/lab/plan';
import { runHere } from '@kubelab/lab/processes';
import { defineCommand } from '../command.ts';
import { requireLastingPath } from '../compose-commands.ts';
import { withKubeconfig } from '../kubectl/in-shell.ts';
import { memberNames } from '../suggestions.ts';

export const shell = defineCommand({
  usage: 'shell <member> [-- command...]',
  summary: 'Opens a shell where a member runs, or runs a command there: kubelab shell node-1 -- ip route',
  flags: {},
  words: [1, 1],
  suggest: [memberNames],
  async run({ flags, words, rest }) {
    const lab = await openLab(flags.name);
    const member = requireMember(lab.plan, words[0] ?? '');
    const args = await withKubeconfig(lab, member, rest.length === 0 ? ['sh'] : rest);
    return runHere(await lab.driver.shellCommand(lab, member, args, { isHere: true }));
  },
});

export const cp = defineCommand({
  usage: 'cp <from> <to>',
  summary:
    'Copies a file or a folder to or from a node: kubelab cp web.yaml node-1:/etc/kubernetes/manifests/',
  flags: {},
  words: [2, 2],
  async run({ flags, words: [from = '', to = ''] }) {
    const lab = await openLab(flags.name);
    const [source, target] = [parsePlace(lab, from), parsePlace(lab, to)];
    if ((source.member === undefined) === (target.member === undefined))
      throw new UsageError(
        'either the source or the destination must be a path on a node or component',
        'for example node-1:/tmp/file',
      );
    if (source.member === undefined && !existsSync(source.path))
      throw new UsageError(`file not found: ${source.path}`);
    if (target.member === undefined) requireLastingPath(target.path);

    // As with `cp`, if the target is an existing folder, the source is copied into it. Otherwise the target
    // is the path of the copy.
    const [read, write] = [await commandAt(lab, source, READ), await commandAt(lab, target, WRITE)];
    // Without </dev/null, `docker exec` would consume the user's typing or the rest of a script's input.
    return runHere(['sh', '-c', `${read} </dev/null | ${write}`]);
  },
});

const READ = 'tar -C "$(dirname -- "$1")" -cf - "./$(basename -- "$1")"';

/**
 * A script that unpacks a tar stream to the target path. It unpacks into a temporary folder first, because
 * the file's name in the archive may differ from the target name. Three glob patterns are needed to include
 * hidden files. An existing file is overwritten in place, because it may be a mount point.
 */
const WRITE = `
target=$1; shift
case "$target" in */) mkdir -p -- "$target" ;; *) mkdir -p -- "$(dirname -- "$target")" ;; esac
scratch=$(mktemp -d) && trap 'find "$scratch" -xdev -delete' EXIT && tar -C "$scratch" --no-same-owner -xf - || exit 1
for entry in "$scratch"/* "$scratch"/.[!.]* "$scratch"/..?*; do
  if [ -e "$entry" ] || [ -L "$entry" ]; then set -- "$@" "$entry"; fi
done
[ $# -gt 0 ] && cp -af -- "$@" "$target" && { sync -f "$(dirname -- "$target")" 2>/dev/null || sync; }`;

interface Place {
  readonly member: MemberPlan | undefined;
  readonly path: string;
}

/**
 * Parses a path such as `node-1:/tmp`, which is on a member. A local path with a colon is written as `./a:b`.
 */
function parsePlace(lab: OpenLab, text: string): Place {
  const [, member, path = ''] = /^([a-z][\w-]*):(.+)$/.exec(text) ?? [];
  return member === undefined
    ? { member: undefined, path: text }
    : { member: requireMember(lab.plan, member), path: `${rootOf(lab, member)}${path}` };
}

/**
 * Returns the path prefix for a lab member's files. A hollow (simulated) node has no file system of its own,
 * so its data folder is the prefix.
 */
function rootOf(lab: OpenLab, member: string): string {
  return describeLab(lab.plan).hasContainers ? '' : lab.folder.data(member);
}

/** Returns a shell command that runs `script` where the place is, with the place's path as `$1`. */
async function commandAt(lab: OpenLab, { member, path }: Place, script: string): Promise<string> {
  const words = ['sh', '-c', script, 'sh', path];
  const command = member === undefined ? words : await lab.driver.shellCommand(lab, member, words);
  return command.map(shellQuote).join(' ');
}
