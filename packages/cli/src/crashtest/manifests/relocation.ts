/**
 * Gives the operator its volumes on a machine that cannot mount them. The volumes are linked into a temporary
 * folder that mirrors the container's file system, and the paths that the operator is given are rewritten to
 * point there.
 */
import { isUtf8 } from 'node:buffer';
import { accessSync, constants, existsSync, mkdirSync, realpathSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isAtOrBelow } from '@kubelab/api/node-data';
import { attempt } from '@kubelab/component-base';
import { removeTreeSync } from '@kubelab/component-base/remove-tree';
import type { Mount } from './root-folder.ts';

const TMP = '/tmp';
const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
/**
 * Matches a comment line, or an absolute path that starts a value. The path of a URL matches only if the URL
 * has no host.
 */
const COMMENT_OR_PATH = /^[ \t]*#.*|(?<=^|[\s"'=,:;([]|:\/\/)\/[^\s"',:;)\]}/][^\s"',:;)\]}]*/gm;
const LEADER_ELECTION_FLAG = /^(--?(?:enable-)?leader-elect(?:ion)?)(?:=true)?$/;
const LEADER_NAMESPACE = /(?<![a-z])(leader|lease).*namespace/i;
const SEE_MANUAL = 'See "Without user namespaces" in docs/reference/crashtest-manifests.md.';

export class Relocation {
  readonly #root: string;
  /** The container's mount paths. A path comes before the paths inside it. */
  readonly #targets: readonly string[];
  readonly #warn: (line: string) => void;
  /** The mount paths that an argument, a variable or a file refers to. */
  readonly #named = new Set<string>();
  #mounts: readonly Mount[] = [];

  constructor(root: string, targets: readonly string[], warn: (line: string) => void) {
    this.#root = root;
    this.#targets = targets.toSorted();
    this.#warn = warn;
  }

  /** The folder that replaces the container's /tmp. */
  get temporaryFolder(): string {
    return join(this.#root, TMP);
  }

  /** Empties the folder, as a new container has a new writable layer, and links the volumes into it. */
  start(mounts: readonly Mount[]): void {
    removeTreeSync(this.#root);
    this.#mounts = mounts.toSorted((a, b) => a.target.length - b.target.length);
    this.link();
    mkdirSync(this.temporaryFolder, { recursive: true });
  }

  /**
   * Creates the links that are missing. Updating a volume removes the links to the volumes that are nested in
   * it.
   */
  link(): void {
    for (const { source, target } of this.#mounts) {
      const point = join(this.#root, target);
      // A link that cannot be resolved is recreated.
      if (!existsSync(source) || attempt(() => realpathSync(point)) === realpathSync(source)) continue;
      removeTreeSync(point);
      mkdirSync(dirname(point), { recursive: true });
      symlinkSync(source, point);
    }
  }

  /** Rewrites the paths in a text from the manifests that lead into a volume or into /tmp. */
  text(text: string): string {
    return this.#rewrite(text, (path) => [TMP, ...this.#targets].some((target) => isAtOrBelow(path, target)));
  }

  /**
   * Rewrites the operator's command line. In the `local` words, which the user typed, paths that exist only
   * on this machine are kept.
   */
  commandLine([program = '', ...words]: readonly string[], local: readonly string[]): string[] {
    const isInVolume = (path: string) =>
      this.#targets.some((target) => target !== TMP && isAtOrBelow(path, target)) &&
      (existsSync(join(this.#root, path)) || !existsSync(path));
    const rewritten = words.map((word) =>
      local.includes(word) ? this.#rewrite(word, isInVolume) : this.text(word),
    );
    return [program, ...rewritten];
  }

  /**
   * Rewrites a file of a volume. If it has Kubernetes' standard `leaderElection` section, the namespace is
   * added, because the operator cannot read it from the service account's files.
   */
  file(content: Uint8Array, namespace: string): Uint8Array {
    if (!isUtf8(content)) return content;
    const text = this.text(Buffer.from(content).toString());
    const lacksNamespace = /^leaderElection:/m.test(text) && !/^ +resourceNamespace:/m.test(text);
    return Buffer.from(
      lacksNamespace
        ? text.replace(/^( +)leaderElect: true\b.*/m, `$&\n$1resourceNamespace: "${namespace}"`)
        : text,
    );
  }

  /**
   * Tells the user what the operator may not find. Call it after everything has been rewritten. Throws if the
   * operator's writes to a volume could end up in a folder of this machine.
   */
  explain(why: string): void {
    const fix =
      process.platform === 'linux'
        ? 'To allow mounts on Ubuntu, run "sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0".'
        : 'To get mounts, run crashtest in a Linux container or virtual machine.';
    const problem = `volumes cannot be mounted without user namespaces (${why})`;
    const unnamed = this.#mounts.filter(({ target }) => !this.#named.has(target) && target !== TMP);
    const exposed = unnamed.find(
      ({ target, isReadOnly }) => !isReadOnly && !isAtOrBelow(target, TMP) && isWritable(target),
    );
    if (exposed !== undefined)
      throw new Error(
        `${problem}, so the operator would write to this machine's ${exposed.target}. ` +
          `Pass that path to the operator in a flag or variable, or remove the mount in --setup. ${fix} ${SEE_MANUAL}`,
      );
    this.#warn(
      `${problem}, so their paths are rewritten in the operator's arguments, variables and configuration files. ` +
        `The operator must use $KUBECONFIG instead of the in-cluster configuration. ${fix} ${SEE_MANUAL}`,
    );
    for (const { target } of unnamed.filter((mount) => mount.target !== SERVICE_ACCOUNT))
      this.#warn(
        `the operator ${isAtOrBelow(target, TMP) ? `finds ${target} only through $TMPDIR` : `cannot find ${target}`}, ` +
          'because no argument, variable or configuration file names it. If the path is hard-coded, pass it in one of these ' +
          'or turn off the feature that needs it.',
      );
  }

  /**
   * Rewrites the paths that `isMoved` selects, and the folders that lead to a volume but do not exist on this
   * machine.
   */
  #rewrite(text: string, isMoved: (path: string) => boolean): string {
    return text.replace(COMMENT_OR_PATH, (found) => {
      const path = found.replace(/\/+$/, '');
      const isAbove = this.#targets.some((target) => isAtOrBelow(target, path));
      if (!path.startsWith('/') || !(isMoved(path) || (isAbove && !existsSync(path)))) return found;
      const innermost = this.#targets.findLast((target) => isAtOrBelow(path, target));
      for (const target of this.#targets)
        if (target === innermost || isAtOrBelow(target, path)) this.#named.add(target);
      return this.#root + found;
    });
  }
}

/**
 * Turns off the leader election flag of the manifests, because controller-runtime exits if it cannot read the
 * service account's namespace. The flag is kept if another flag or a variable gives the namespace, or if the
 * user's `local` command sets it.
 */
export function withoutLeaderElection(
  words: readonly string[],
  local: readonly string[],
  variables: Iterable<string>,
  warn: (line: string) => void,
): string[] {
  const nameOf = (word: string) => word.replace(/=.*/s, '');
  if ([...words.map(nameOf), ...variables].some((name) => LEADER_NAMESPACE.test(name))) return [...words];
  return words.map((word) => {
    const flag = LEADER_ELECTION_FLAG.exec(word)?.[1];
    if (flag === undefined || local.map(nameOf).includes(flag)) return word;
    warn(
      `leader election is turned off with ${flag}=false, because the operator cannot read ${SERVICE_ACCOUNT}/namespace. ` +
        `To keep it, set LeaderElectionNamespace in the operator, and end your command with ${flag}.`,
    );
    return `${flag}=false`;
  });
}

/** Reports whether this user can write to the path, or create it. */
function isWritable(path: string): boolean {
  if (!existsSync(path)) return isWritable(dirname(path));
  // Whatever makes this check fail would also make a write fail.
  return attempt(() => accessSync(path, constants.W_OK) ?? true) === true;
}
