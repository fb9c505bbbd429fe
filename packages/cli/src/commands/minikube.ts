/** `kubelab minikube`: minikube's command line, translated to the operations on a lab. */
import { errorMessage, KUBERNETES_VERSION, UsageError } from '@kubelab/component-base';
import { type OpenLab, openLab } from '@kubelab/lab';
import { KUBELAB_VERSION } from '@kubelab/lab/self';
import type { Command } from '../command.ts';
import { nameFlag } from '../core/text.ts';
import { isInKubeconfig, labSelection } from '../kubeconfig/current-context.ts';
import type { ContextOptions } from '../kubeconfig/kubeconfig-text.ts';
import { mergeIntoKubeconfig } from '../kubeconfig/merge-kubeconfig.ts';
import { requireSelectedLab } from '../kubeconfig/selected-lab.ts';
import { mayDelete } from '../kubectl/words.ts';
import { BUILT_IN, missingAddon, SWITCHES } from '../minikube/core/addons.ts';
import { isCommand, readCall } from '../minikube/core/command-line.ts';
import { type CommandName, MINIKUBE } from '../minikube/core/commands.ts';
import type { Handlers } from '../minikube/core/handlers.ts';
import {
  barTable,
  clusterStatus,
  codedState,
  EXIT,
  ExitError,
  fillIn,
  formatOf,
  isJson,
  MINIKUBE_VERSION,
  statusCode,
  statusText,
  withMinikubeFlags,
} from '../minikube/core/output.ts';
import { startSettings } from '../minikube/core/start-settings.ts';
import { readDefaults, removeDefaults, setDefault, UNUSED_KEY } from '../minikube/defaults.ts';
import {
  deleteLab,
  describeProfile,
  isAddonOn,
  nodeStatuses,
  pause,
  startProfile,
  switchAddon,
  unpause,
} from '../minikube/lifecycle.ts';
import {
  DEFAULT_PROFILE,
  findProfile,
  isOwn,
  nodeOf,
  openProfile,
  profileFlag,
  profileLabs,
  profileOf,
} from '../minikube/profiles.ts';
import { EVENT_REPORTER, printEvent, serialize } from '../minikube/serialize.ts';
import { stopLab } from '../operations/stop.ts';
import type { Reporter } from '../reporter.ts';
import { toolHelp } from '../stand-in/core/command-line.ts';
import { install } from '../stand-in/install.ts';
import { syntaxOf } from '../stand-in/syntax.ts';
import { tell, terminalReporter, warn } from '../terminal.ts';
import { requireOwnVersion } from '../up/other-version.ts';
import { runClient, runWithLabKubeconfig } from './kubectl.ts';
import { IMAGE_HANDLERS } from './minikube-images.ts';
import { NETWORK_HANDLERS } from './minikube-network.ts';
import { NODE_HANDLERS } from './minikube-nodes.ts';
import { cniNextSteps } from './next-steps.ts';

/** With `--output json`, these commands print their progress as events. */
const WITH_EVENTS = /^(start|stop|delete|pause|unpause)$/;

const HANDLERS: Handlers<CommandName> = {
  ...IMAGE_HANDLERS,
  ...NETWORK_HANDLERS,
  ...NODE_HANDLERS,

  async start({ profile, flags, report }) {
    if (flags['dry-run'] === true || flags['download-only'] === true) {
      const { notices, otherVersions = [] } = startSettings(flags).config;
      await requireOwnVersion(otherVersions, report);
      for (const notice of notices) report.warn(`warning: ${notice}`);
      return report.info('The cluster was not started, and there is nothing to download.');
    }

    const { lab, withoutPlugin } = await startProfile(profile, flags, report);
    if (withoutPlugin.length > 0) report.info(cniNextSteps(lab.plan, withoutPlugin, 'kubectl').join('\n'));
    report.info(
      `The cluster is a kubelab lab. To find what is broken in it, run "kubelab why${nameFlag(lab.plan)}".`,
    );
    await useContext(lab, report, { keepsCurrent: flags['keep-context'], namespace: flags.namespace });
  },

  async status({ profile, flags }) {
    const lab = await openProfile(profile);
    const only = flags.node ? nodeOf(lab, flags.node).name : undefined;
    const nodes = (await nodeStatuses(lab)).filter(({ Name }) => Name === (only ?? Name));
    const isCluster = formatOf(flags.layout, ['nodes', 'cluster'], 'layout') === 'cluster';
    const { format } = flags;
    if (isJson(flags.output))
      tell(JSON.stringify(isCluster ? clusterStatus(profile, nodes) : nodes.length === 1 ? nodes[0] : nodes));
    else if (format === undefined) process.stdout.write(nodes.map(statusText).join(''));
    else if (nodes[0] !== undefined) process.stdout.write(fillIn(format, nodes[0]));
    if (nodes[0]?.Kubeconfig === 'Misconfigured') warn(lacksCluster(profile));
    return statusCode(format === undefined ? nodes : nodes.slice(0, 1));
  },

  async stop({ profile, flags, report }) {
    const labs = flags.all === true ? (await profileLabs()).filter(isOwn) : [await openProfile(profile)];
    for (const { folder } of labs) {
      const lab = await openLab(folder.name);
      await unpause(lab);
      await stopLab(lab, report.warn);
      report.info(`The cluster "${profileOf(lab.plan)}" is stopped`);
    }
  },

  async delete({ profile, flags, report }) {
    const labs =
      flags.all === true ? (await profileLabs()).filter(isOwn) : [(await findProfile(profile)) ?? []].flat();
    if (labs.length === 0)
      report.info(`There is no cluster ${flags.all === true ? '' : `"${profile}" `}to delete`);
    for (const lab of labs) await deleteLab(lab, report);

    const selected = (await readDefaults())['profile'];
    if (flags.purge === true) await removeDefaults();
    else if (labs.some(({ plan }) => profileOf(plan) === selected)) await setDefault('profile', undefined);
  },

  async pause({ profile, report }) {
    await pause(await openProfile(profile));
    report.info(`The cluster "${profile}" is paused`);
  },

  async unpause({ profile, report }) {
    await unpause(await openProfile(profile));
    report.info(`The cluster "${profile}" is no longer paused`);
  },

  async 'addons list'({ profile, flags }) {
    const lab = await findProfile(profile);
    const names = [...BUILT_IN.keys()];
    const statusOf = (name: string) => (isAddonOn(lab, name) ? 'enabled' : 'disabled');
    const entries = names.map((name) => [name, { Profile: profile, Status: statusOf(name) }]);
    const rows = names.map((name) => [name, profile, statusOf(name), 'kubelab']);
    if (isJson(flags.output)) tell(JSON.stringify(Object.fromEntries(entries)));
    else process.stdout.write(barTable([['ADDON NAME', 'PROFILE', 'STATUS', 'MAINTAINER'], ...rows]));
  },

  async 'addons enable'({ profile, words: [name = ''] }) {
    if (!BUILT_IN.has(name)) throw missingAddon(name);
    await switchAddon(profile, name, true, terminalReporter());
    tell(`The '${name}' addon is enabled. It is built in: ${BUILT_IN.get(name)}.`);
  },

  async 'addons disable'({ profile, words: [name = ''] }) {
    if (!BUILT_IN.has(name)) return tell(`The '${name}' addon is not installed`);
    if (!SWITCHES.has(name))
      throw new UsageError(
        `the add-on "${name}" is built in, and cannot be disabled`,
        name === 'dashboard'
          ? 'skip this step'
          : 'run "kubectl annotate storageclass standard storageclass.kubernetes.io/is-default-class-"',
      );

    await switchAddon(profile, name, false, terminalReporter());
    tell(`The '${name}' addon is disabled`);
  },

  async kubectl({ profile, words }) {
    const lab = await openProfile(profile);
    if (words[0] === 'config') return runClient('kubectl', lab, words);
    const flags = await labSelection(lab);
    if (flags === undefined) {
      warn(`${lacksCluster(profile)} Using the lab's own kubeconfig instead.`);
      return runWithLabKubeconfig('kubectl', lab, words);
    }

    // kubectl rejects flags before the name of a plugin, and completes the last argument.
    const at = words[0]?.startsWith('__complete')
      ? 1
      : [...words, '-'].findIndex((word) => word.startsWith('-'));
    return runClient('kubectl', lab, words.toSpliced(at, 0, ...flags));
  },

  async profile({ profile, words: [name], report }) {
    if (name === undefined) return tell(profile);
    const wanted = name === 'default' ? DEFAULT_PROFILE : name;
    const lab = await findProfile(wanted);
    await setDefault('profile', wanted);
    if (lab === undefined)
      tell(`Selected the profile "${wanted}": run "minikube start" to create its cluster`);
    else await useContext(lab, report);
  },

  async 'profile list'({ profile, flags }) {
    const asJson = isJson(flags.output);
    const valid = [];
    for (const { folder } of await profileLabs())
      valid.push(await describeProfile(await openLab(folder.name), profile));

    if (asJson) {
      const entries = valid.map((each) => ({ ...each, Status: codedState('', each.Status).StatusName }));
      return tell(JSON.stringify({ invalid: [], valid: entries }));
    }
    const rows = valid.map(({ Name, Status, Active, Lab, Config: { Driver, KubernetesConfig, Nodes } }) => [
      Name,
      Driver,
      KubernetesConfig.ContainerRuntime,
      Lab,
      KUBERNETES_VERSION,
      Status,
      `${Nodes.length}`,
      Active ? '*' : '',
    ]);
    const head = ['PROFILE', 'DRIVER', 'RUNTIME', 'LAB', 'VERSION', 'STATUS', 'NODES', 'ACTIVE PROFILE'];
    process.stdout.write(barTable([head, ...rows]));
  },

  async 'config set'({ words: [key = '', value] }) {
    if (UNUSED_KEY.test(key)) warn(`warning: ${key} is ignored, because kubelab has no such setting`);
    else await setDefault(key === 'vm-driver' ? 'driver' : key, value);
  },

  async 'config get'({ words: [key = ''] }) {
    const value = new Map(Object.entries(await readDefaults())).get(key);
    if (value === undefined) throw new UsageError(`the setting "${key}" has no stored value`);
    tell(value);
  },

  async 'config unset'({ words: [key = ''] }) {
    if (!UNUSED_KEY.test(key)) await setDefault(key === 'vm-driver' ? 'driver' : key, undefined);
  },

  async 'config view'({ flags: { format = '- {{.ConfigKey}}: {{.ConfigValue}}\n' } }) {
    for (const [ConfigKey, ConfigValue = ''] of Object.entries(await readDefaults()))
      process.stdout.write(fillIn(format, { ConfigKey, ConfigValue }));
  },

  'update-context': async ({ profile, report }) => useContext(await openProfile(profile), report),

  options: () => void process.stdout.write(toolHelp(MINIKUBE, '')),

  async version({ flags }) {
    const format = formatOf(flags.output, ['text', 'json', 'yaml']);
    const commit = `kubelab-${KUBELAB_VERSION}`;
    if (format !== 'text')
      process.stdout.write(await serialize({ commit, minikubeVersion: MINIKUBE_VERSION }, format));
    else
      tell(
        flags.short === true ? MINIKUBE_VERSION : `minikube version: ${MINIKUBE_VERSION}\ncommit: ${commit}`,
      );
  },
};

export const minikube: Command = {
  syntax: syntaxOf(MINIKUBE, 'profile', async () => (await profileLabs()).map(({ plan }) => profileOf(plan))),
  async run(argv) {
    let call: ReturnType<typeof readCall> | undefined;
    try {
      call = readCall(argv);
      return (await runCall(call)) ?? 0;
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      const text = `Error: ${errorMessage(error)}${error.hint === undefined ? '' : `\nHint: ${error.hint}`}`;
      // An invalid command line and an `ExitError` already name the flags as the user types them.
      warn(call === undefined || error instanceof ExitError ? text : withMinikubeFlags(text));
      return exitCodeOf(error);
    }
  },
};

function exitCodeOf(error: unknown): number {
  if (error instanceof ExitError) return error.exitCode;
  return error instanceof UsageError ? EXIT.usage : 1;
}

async function runCall({ path, flags, words, notices }: ReturnType<typeof readCall>): Promise<number | void> {
  const { help, install: directory, profile: given } = flags;
  if (typeof directory === 'string')
    return tell(await install('minikube', directory, terminalReporter(process.stderr)));
  if (help === true || !isCommand(path)) return void process.stdout.write(toolHelp(MINIKUBE, path));

  // An empty name is probably an unset variable, and must not select the default cluster for "delete".
  if (given === '') throw new UsageError('--profile needs a name');
  const profile = String(
    given ?? (process.env.MINIKUBE_PROFILE || (await readDefaults())['profile'] || DEFAULT_PROFILE),
  );

  const hasEvents = WITH_EVENTS.test(path) && isJson(flags['output'] as string | undefined);
  const report = hasEvents ? EVENT_REPORTER : terminalReporter();
  for (const notice of notices) report.warn(`warning: ${notice}`);
  try {
    const isDestructive = path === 'kubectl' ? mayDelete(path, words) : /^(node )?delete$/.test(path);
    if (isDestructive && flags['all'] !== true && !(given ?? process.env.MINIKUBE_PROFILE)) {
      const lab = await findProfile(profile);
      if (lab !== undefined) await requireSelectedLab(lab.folder.name, `-p ${profile}`);
    }
    return await HANDLERS[path]({ profile, flags, words, report });
  } catch (error) {
    if (hasEvents)
      printEvent('error', {
        exitcode: `${exitCodeOf(error)}`,
        message: withMinikubeFlags(errorMessage(error)),
      });
    throw error;
  }
}

function lacksCluster(profile: string): string {
  return `Your kubeconfig lacks the cluster: run "minikube update-context${profileFlag(profile)}".`;
}

async function useContext(lab: OpenLab, report: Reporter, options: ContextOptions = {}): Promise<void> {
  const context = await mergeIntoKubeconfig(lab, options);
  if (context !== profileOf(lab.plan))
    report.warn(
      `warning: another cluster has the context "${profileOf(lab.plan)}", so this one has "${context}"`,
    );
  if (!(await isInKubeconfig(lab)))
    report.warn('warning: KUBECONFIG selects another lab: run "unset KUBECONFIG" to use this cluster');
  else if (options.keepsCurrent === true)
    report.info(`Done! To use this cluster, add "--context=${context}" to kubectl`);
  else report.info(`Done! kubectl is now configured to use the context "${context}"`);
}
