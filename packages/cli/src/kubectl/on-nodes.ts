/** Installs crictl, Helm and kubectl on nodes, whose platform may differ from the host's. */
import { errorMessage, KUBERNETES_MINOR } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { describeLab, type MemberPlan, membersOf } from '@kubelab/lab/plan';
import { findProgram, run, tryRun } from '@kubelab/lab/processes';
import { type Consent, cachedRelease, downloadHint } from './cache.ts';

export const NODE_TOOLS = ['crictl', 'helm'] as const;
/** The image's kubectl is Debian's, which warns that it is too old for the API server. */
export const SHELL_TOOLS = [...NODE_TOOLS, 'kubectl'] as const;
export type NodeTool = (typeof SHELL_TOOLS)[number];

export interface InstallOptions {
  readonly consent: Consent;
  /**
   * The nodes on which to install the tools. Defaults to all nodes; nodes that are not running are skipped.
   */
  readonly nodes?: readonly MemberPlan[] | undefined;
}

/**
 * The standard PATH for commands on nodes. A `netns` node would otherwise inherit the user's PATH, which can
 * differ from the PATH in a lesson's terminal.
 */
export const NODE_PATH = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
/** A shell pattern for the versions of kubectl that Kubernetes supports with this API server. */
const KUBECTL_VERSIONS = [-1, 0, 1].map((skew) => `*v1.${Number(KUBERNETES_MINOR) + skew}.*`).join('|');
/**
 * Defines `is TOOL PROGRAM`, which succeeds if the program runs on the node and prints that tool's version.
 * The host's program may need libraries that the node lacks, or may be a launcher, such as `snap`, that
 * prints a version of its own.
 */
const IS = `is() {
  if [ "$1" = kubectl ]; then
    case $("$2" version --client) in ${KUBECTL_VERSIONS}) return ;; *) return 1 ;; esac
  fi
  if [ "$1" = helm ]; then set -- "$("$2" version)" version.BuildInfo; else set -- "$("$2" --version)" 'crictl version'; fi
  case $1 in *"$2"*) ;; *) false ;; esac
}`;
/** Prints the architecture, and then the tools that are missing. */
const SURVEY = `${IS}; uname -m; for tool; do is "$tool" "$tool" 2>/dev/null || echo "$tool"; done`;
/** Reads a program from stdin, and installs it if it is the tool `$0`. */
const INSTALL = `${IS}; mkdir -p /usr/local/bin && cd /usr/local/bin && new=$(mktemp ./.new-XXXXXX) || exit
trap 'rm -f "$new"' EXIT
cat >"$new" && chmod 755 "$new" && is "$0" "$new" && mv -f "$new" "$0"`;
/** Maps the kernel's CPU architecture names to those of Node.js, where they differ. */
const PROCESSORS: Readonly<Record<string, string>> = { x86_64: 'x64', aarch64: 'arm64', ppc64le: 'ppc64' };

/**
 * Installs the tools in `/usr/local/bin` on the nodes that lack them. It copies the host's binary if that
 * runs on the node, and otherwise uses the release for the node's platform. Returns a message for each tool
 * that is still missing.
 */
export async function installOnNodes(
  lab: OpenLab,
  tools: readonly NodeTool[],
  { consent, nodes = membersOf(lab.plan, 'node') }: InstallOptions,
): Promise<string[]> {
  // Hollow nodes are skipped, because their commands would run on the user's machine.
  if (!describeLab(lab.plan).hasContainers) return tools.map((tool) => `hollow nodes cannot run ${tool}`);
  const states = await lab.driver.status(lab);
  const problems = new Map<NodeTool, string>();
  for (const node of nodes.filter(({ name }) => states.get(name)?.state === 'running')) {
    const shell = (...words: string[]) =>
      lab.driver.shellCommand(lab, node, ['env', NODE_PATH, 'sh', '-c', ...words]);
    const [machine = '', ...missing] = (await run(await shell(SURVEY, 'sh', ...tools))).trim().split('\n');
    const platform = { platform: 'linux', arch: PROCESSORS[machine] ?? machine };
    // Skip tools whose download was declined or failed for an earlier node, so that the user is not asked
    // again.
    for (const tool of tools.filter((each) => missing.includes(each) && !problems.has(each))) {
      const install = await shell(INSTALL, tool);
      const isLikeHost = process.platform === 'linux' && process.arch === platform.arch;
      const installed = isLikeHost ? await ownProgram(tool) : undefined;
      if (installed !== undefined && (await runWithInput(install, installed)) === undefined) continue;
      const problem = await cachedRelease(tool, consent, platform).then(
        (path) =>
          path === undefined ? downloadHint(tool, 'add "--yes"', platform) : runWithInput(install, path),
        errorMessage,
      );
      const state = tool === 'kubectl' ? 'has an unsupported version' : 'is not installed';
      if (problem !== undefined) problems.set(tool, `${tool} ${state} on ${node.name}: ${problem}`);
    }
  }
  return [...problems.values()];
}

/** Returns the host's program, unless it is a version that the node would reject after the copy. */
async function ownProgram(tool: NodeTool): Promise<string | undefined> {
  const path = await findProgram(tool);
  if (path === undefined || tool !== 'kubectl') return path;
  return (await tryRun(['/bin/sh', '-c', `${IS}; is kubectl "$0"`, path])) === undefined ? undefined : path;
}

/** Runs a command with the file at `path` as its stdin. Returns the error output if the command fails. */
function runWithInput(words: readonly string[], path: string): Promise<string | undefined> {
  return run(['/bin/sh', '-c', 'exec "$@" <"$0"', path, ...words]).then(
    () => undefined,
    ({ stderr }: { stderr: string }) => stderr.trim() || `${path} does not run there`,
  );
}
