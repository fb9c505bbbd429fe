import { COMPONENTS } from '@kubelab/lab/self';
import type { Command } from './command.ts';

interface Entry {
  readonly summary: string;
  load(): Promise<Command>;
}

/** Every command, in the order of `kubelab help`. A command's module is loaded when it is called. */
export const COMMANDS: Readonly<Record<string, Entry>> = {
  up: {
    summary: 'start a lab, or add the members that it lacks',
    load: async () => (await import('./up.ts')).up,
  },
  down: {
    summary: 'stop a lab and delete all of it',
    load: async () => (await import('./down.ts')).down,
  },
  start: {
    summary: 'start a member, or everything that was stopped',
    load: async () => (await import('./start-stop.ts')).start,
  },
  stop: {
    summary: 'stop a member, or the whole lab',
    load: async () => (await import('./start-stop.ts')).stop,
  },
  demo: {
    summary: 'start a small application to look at and to break',
    load: async () => (await import('./demo.ts')).demo,
  },
  learn: {
    summary: 'list the lessons, or play one in a lab of its own',
    load: async () => (await import('./learn.ts')).learn,
  },
  kubectl: {
    summary: 'run kubectl against the lab, even if none is installed',
    load: async () => (await import('./kubectl.ts')).kubectl,
  },
  kill: {
    summary: 'kill a member, as a crash would',
    load: async () => (await import('./member-ops.ts')).kill,
  },
  pause: { summary: 'freeze a member', load: async () => (await import('./member-ops.ts')).pause },
  resume: {
    summary: 'unfreeze a paused member',
    load: async () => (await import('./member-ops.ts')).resume,
  },
  cut: {
    summary: 'cut a member off from the others: it runs, but cannot be reached',
    load: async () => (await import('./member-ops.ts')).cut,
  },
  reconnect: {
    summary: 'let a member that was cut off reach the others again',
    load: async () => (await import('./member-ops.ts')).reconnect,
  },
  why: {
    summary: 'explain why a pod does not run, or what holds up another object',
    load: async () => (await import('./why.ts')).why,
  },
  trace: {
    summary: 'show what the last change of an object has caused, step by step',
    load: async () => (await import('./trace.ts')).trace,
  },
  prometheus: {
    summary: 'print a Prometheus configuration that scrapes the lab',
    load: async () => (await import('./prometheus.ts')).prometheus,
  },
  open: {
    summary: 'open the dashboard or a Service, and print its address',
    load: async () => (await import('./open.ts')).open,
  },
  token: {
    summary: 'manage the tokens with which nodes join the lab',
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
  labs: { summary: 'list the labs', load: async () => (await import('./labs.ts')).labs },
  status: {
    summary: 'show members, leaders, nodes and their pods',
    load: async () => (await import('./status.ts')).status,
  },
  load: {
    summary: 'make an image or an image archive available to all nodes',
    load: async () => (await import('./load.ts')).load,
  },
  logs: { summary: "show a member's log", load: async () => (await import('./logs.ts')).logs },
  record: {
    summary: 'write what has happened in a lab into one file for a browser',
    load: async () => (await import('./record.ts')).record,
  },
  'export-logs': {
    summary: 'write all logs, nodes, pods and events into a folder',
    load: async () => (await import('./export-logs.ts')).exportLogs,
  },
  export: {
    summary: 'write the objects you created as manifests for any Kubernetes',
    load: async () => (await import('./export.ts')).exportObjects,
  },
  save: {
    summary: 'keep the objects, files of claims and nodes under a name',
    load: async () => (await import('./save.ts')).save,
  },
  saves: { summary: "list the lab's saves", load: async () => (await import('./save.ts')).saves },
  reset: {
    summary: 'go back to a save, or to the lab as it was when first ready',
    load: async () => (await import('./reset.ts')).reset,
  },
  backup: {
    summary: 'write a whole lab into one file',
    load: async () => (await import('./backup.ts')).backup,
  },
  restore: {
    summary: 'create a lab from a backup',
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
    summary: 'print the environment variables for kubectl and etcdctl',
    load: async () => (await import('./env.ts')).env,
  },
  envtest: {
    summary: 'print a folder of programs for the tests of Go operators',
    load: async () => (await import('./envtest.ts')).envtest,
  },
  doctor: {
    summary: 'check whether this machine can run a lab, and how to fix it',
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
