import { COMPONENTS } from '@kubelab/lab/self';
import type { Command } from './command.ts';

interface Entry {
  readonly summary: string;
  load(): Promise<Command>;
}

/** Every command, in the order of `kubelab help`. A command's module is loaded when it is called. */
export const COMMANDS: Readonly<Record<string, Entry>> = {
  up: {
    summary: 'bring a lab up, or add what is missing of it',
    load: async () => (await import('./up.ts')).up,
  },
  down: {
    summary: 'end a lab and remove every trace of it',
    load: async () => (await import('./down.ts')).down,
  },
  start: {
    summary: 'start a member, or everything that was stopped',
    load: async () => (await import('./start-stop.ts')).start,
  },
  stop: { summary: 'stop a member, or everything', load: async () => (await import('./start-stop.ts')).stop },
  demo: {
    summary: 'start a small application to look at and to break',
    load: async () => (await import('./demo.ts')).demo,
  },
  kubectl: {
    summary: 'run kubectl against the lab, also where none is installed',
    load: async () => (await import('./kubectl.ts')).kubectl,
  },
  kill: {
    summary: 'end a member at once, as a crash would',
    load: async () => (await import('./member-ops.ts')).kill,
  },
  pause: { summary: 'freeze a member', load: async () => (await import('./member-ops.ts')).pause },
  resume: {
    summary: 'let a frozen member go on',
    load: async () => (await import('./member-ops.ts')).resume,
  },
  cut: {
    summary: 'cut a member off from the others: it runs and nobody reaches it',
    load: async () => (await import('./member-ops.ts')).cut,
  },
  reconnect: {
    summary: 'let a member that was cut off reach the others again',
    load: async () => (await import('./member-ops.ts')).reconnect,
  },
  why: {
    summary: 'why a pod is where it is, or why it waits',
    load: async () => (await import('./why.ts')).why,
  },
  prometheus: {
    summary: 'print the configuration by which Prometheus scrapes the lab',
    load: async () => (await import('./prometheus.ts')).prometheus,
  },
  open: {
    summary: "open the lab's page, or a Service: print its address",
    load: async () => (await import('./open.ts')).open,
  },
  token: {
    summary: 'tokens by which nodes join the lab',
    load: async () => (await import('./token.ts')).token,
  },
  join: {
    summary: 'add a node to a running lab from another folder or machine',
    load: async () => (await import('./join.ts')).join,
  },
  remove: {
    summary: 'drain a node and take it out of the lab',
    load: async () => (await import('./remove.ts')).remove,
  },
  labs: { summary: 'list the labs there are', load: async () => (await import('./labs.ts')).labs },
  status: {
    summary: 'members, leaders, nodes and the pods on them',
    load: async () => (await import('./status.ts')).status,
  },
  load: {
    summary: 'make an image (or a tar of one) known to all nodes',
    load: async () => (await import('./load.ts')).load,
  },
  logs: { summary: "show a member's log", load: async () => (await import('./logs.ts')).logs },
  'export-logs': {
    summary: 'write all logs, nodes, pods and events into a folder',
    load: async () => (await import('./export-logs.ts')).exportLogs,
  },
  export: {
    summary: 'write what you made in the lab as manifests for any Kubernetes',
    load: async () => (await import('./export.ts')).exportObjects,
  },
  backup: {
    summary: 'write a whole lab into one file',
    load: async () => (await import('./backup.ts')).backup,
  },
  restore: {
    summary: 'make a lab out of a backup',
    load: async () => (await import('./restore.ts')).restore,
  },
  shell: {
    summary: 'open a shell on a node, or run a command there',
    load: async () => (await import('./shell.ts')).shell,
  },
  cp: { summary: 'copy files to a node or from it', load: async () => (await import('./shell.ts')).copy },
  docker: {
    summary: "run docker against a node's own engine",
    load: async () => (await import('./docker.ts')).docker,
  },
  kubeconfig: {
    summary: "print the path of the lab's kubeconfig",
    load: async () => (await import('./env.ts')).kubeconfig,
  },
  env: {
    summary: 'print what kubectl and etcdctl need, for eval',
    load: async () => (await import('./env.ts')).env,
  },
  doctor: {
    summary: 'what this machine has, what is wrong with it, and what mends that',
    load: async () => (await import('./doctor.ts')).doctor,
  },
  version: {
    summary: 'print the versions of kubelab and of its Kubernetes',
    load: async () => (await import('./version.ts')).version,
  },
};

export function usage(): string {
  const rows = Object.entries(COMMANDS).map(([name, { summary }]) => `  ${name.padEnd(13)}${summary}`);
  return [
    'kubelab: a Kubernetes you can see through',
    '',
    'Usage: kubelab <command> [flags]',
    '',
    'Commands:',
    ...rows,
    '',
    "The lab's processes, each with upstream's flags:",
    `  ${COMPONENTS.join(', ')}`,
    '',
    '"kubelab <command> --help" tells more.',
    '',
  ].join('\n');
}
