import type { Command, CommandTable } from '../command.ts';
import { isAvailable } from '../compose-commands.ts';
import { PUBLIC_COMPONENTS } from '../core/public-components.ts';

/**
 * Builds the command table entries for the commands that a module exports. The module is only loaded when one
 * of them is run.
 */
function from<Name extends string>(
  load: () => Promise<NoInfer<Record<Name, Command>>>,
  summaries: Record<Name, string>,
): CommandTable {
  return Object.fromEntries(
    Object.entries<string>(summaries).map(([name, summary]) => [
      name,
      { summary, load: async () => (await load())[name as Name] },
    ]),
  );
}

/** Every command, under its heading in `kubelab help --all`. */
const GROUPS: Readonly<Record<string, CommandTable>> = {
  'Get started': {
    ...from(() => import('./up.ts'), { up: 'start a lab, or add nodes and components to it' }),
    ...from(() => import('./demo.ts'), { demo: 'deploy a small application to experiment with' }),
    ...from(() => import('./open.ts'), { open: 'open the dashboard, a Service, a Gateway or an Ingress' }),
    ...from(() => import('./learn.ts'), { learn: 'list the lessons, or start one in a separate lab' }),
    ...from(() => import('./minikube.ts'), {
      minikube: "run minikube's commands, for courses and scripts that call minikube",
    }),
    ...from(() => import('./down.ts'), { down: 'stop a lab and delete it with all its data' }),
  },
  'Use the cluster': {
    ...from(() => import('./kubectl.ts'), {
      kubectl: 'run kubectl against the lab, even if none is installed',
      helm: 'run Helm against the lab, even if none is installed',
    }),
    ...from(() => import('./env.ts'), {
      env: 'print the environment variables for kubectl and etcdctl',
      kubeconfig: "print the path of the lab's kubeconfig",
    }),
    ...from(() => import('./load.ts'), { load: 'make an image or an image archive available to all nodes' }),
    ...from(() => import('./cache.ts'), { cache: 'show, empty or limit the cache of downloaded images' }),
    ...from(() => import('./shell.ts'), {
      shell: 'open a shell on a node, or run a command there',
      cp: 'copy files to or from a node',
    }),
    ...from(() => import('./ssh.ts'), { ssh: 'log in to a node that runs systemd' }),
    ...from(() => import('./docker.ts'), { docker: "run docker against a node's own engine" }),
    ...from(() => import('./crictl.ts'), { crictl: "run crictl against a node's container runtime" }),
  },
  'Inspect and debug': {
    ...from(() => import('./status.ts'), { status: 'show components, leaders, nodes and their pods' }),
    ...from(() => import('./logs.ts'), { logs: 'show the log of a node or component' }),
    ...from(() => import('./why.ts'), {
      why: 'find what is broken in a namespace, or explain what blocks an object',
    }),
    ...from(() => import('./trace.ts'), {
      trace: "show the effects of an object's last change, step by step",
    }),
    ...from(() => import('./restart.ts'), { debug: 'run a component with a Node.js debugger' }),
    ...from(() => import('./record.ts'), { record: 'write the recent history of a lab to one HTML file' }),
    ...from(() => import('./export-logs.ts'), {
      'export-logs': 'write all logs, nodes, pods and events into a folder',
    }),
    ...from(() => import('./prometheus.ts'), {
      prometheus: 'print a Prometheus configuration that scrapes the lab',
    }),
  },
  'Inject faults': from(() => import('./member-ops.ts'), {
    kill: 'kill a node or component to simulate a crash',
    pause: 'freeze a node or component',
    resume: 'unfreeze a paused node or component',
    cut: 'disconnect a node or component from the network',
    reconnect: 'restore the network connection after "cut"',
  }),
  'Manage labs and nodes': {
    ...from(() => import('./labs.ts'), { labs: 'list the labs' }),
    ...from(() => import('./start-stop.ts'), {
      start: 'start a node or component, or the whole lab',
      stop: 'stop a node or component, or the whole lab',
    }),
    ...from(() => import('./restart.ts'), {
      restart: 'restart a component, with your edits in a checkout',
    }),
    ...from(() => import('./token.ts'), { token: 'manage the tokens with which nodes join the lab' }),
    ...from(() => import('./join.ts'), {
      join: 'add a node to a running lab from another folder or machine',
    }),
    ...from(() => import('./remove.ts'), { remove: 'drain a node and remove it from the lab' }),
    ...from(() => import('./evict.ts'), { evict: 'delete a pod that has filled the disk' }),
  },
  'Save and restore': {
    ...from(() => import('./save.ts'), {
      save: 'save the objects, volume data and nodes under a name',
      saves: "list the lab's saves",
    }),
    ...from(() => import('./reset.ts'), { reset: 'return to a save, or to the initial state of the lab' }),
    ...from(() => import('./backup.ts'), { backup: 'back up a whole lab to one file' }),
    ...from(() => import('./restore.ts'), { restore: 'create a lab from a backup' }),
    ...from(() => import('./export.ts'), {
      export: 'write the objects you created as manifests for any Kubernetes',
    }),
  },
  'Test your own software': {
    ...from(() => import('./kind.ts'), { kind: "run kind's commands, for tools and scripts that call kind" }),
    ...from(() => import('./envtest.ts'), {
      envtest: 'print a folder of envtest binaries for testing Go operators',
    }),
    ...from(() => import('./crashtest.ts'), {
      crashtest: 'find the bugs in an operator that only a crash or a stale cache reveals',
    }),
  },
  'Set up this machine': {
    ...from(() => import('./doctor.ts'), {
      doctor: 'check whether this machine can run a lab, and how to fix it',
    }),
    completion: {
      summary: 'print the completion script for bash, zsh or fish',
      load: async () => (await import('./completion.ts')).completion(COMMANDS),
    },
    ...from(() => import('./version.ts'), { version: 'print the versions of kubelab and of its Kubernetes' }),
  },
};

export const COMMANDS: CommandTable = Object.fromEntries(Object.values(GROUPS).flatMap(Object.entries));

/**
 * The commands that work while a lab runs another version of kubelab. They restart or stop it, do not open
 * it, or use only its files, its nodes' programs and the Kubernetes API.
 */
export const FOR_ANY_VERSION: readonly string[] = [
  'up start stop down status logs export-logs export saves labs doctor version completion cache',
  'kubectl helm env kubeconfig shell ssh cp docker crictl learn join restore envtest crashtest',
].flatMap((names) => names.split(' '));

/** The commands that a newcomer needs. `kubelab help` lists only these, so that it fits on one screen. */
const FOR_NEWCOMERS =
  'up demo open learn kubectl load status logs why kill stop start reset down doctor'.split(' ');

/** Returns the text of `kubelab help`. */
export function usage(): string {
  return helpPage([
    ...commandList('Common commands', FOR_NEWCOMERS, 9),
    'Run "kubelab help --all" to list all commands.',
  ]);
}

/** Returns the text of `kubelab help --all`. */
export function fullUsage(): string {
  const components = [
    'Components that you can run directly, with the flag names of their upstream counterparts:',
    `  ${PUBLIC_COMPONENTS.join(', ')}`,
    '',
  ];
  return helpPage([
    ...Object.entries(GROUPS).flatMap(([heading, group]) => commandList(heading, Object.keys(group), 13)),
    ...(PUBLIC_COMPONENTS.every(isAvailable) ? components : []),
    'A "member" is a node or component of a lab, such as node-1 or etcd-2.',
  ]);
}

function commandList(heading: string, names: readonly string[], width: number): string[] {
  const lines = names.filter(isAvailable).map((name) => `  ${name.padEnd(width)}${COMMANDS[name]?.summary}`);
  return lines.length === 0 ? [] : [`${heading}:`, ...lines, ''];
}

function helpPage(body: readonly string[]): string {
  return [
    'kubelab runs a Kubernetes cluster that you can inspect, break and reset.',
    '',
    'Usage: kubelab <command> [flags]',
    '',
    ...body,
    'Run "kubelab <command> --help" for more information about a command.',
    '',
  ].join('\n');
}
