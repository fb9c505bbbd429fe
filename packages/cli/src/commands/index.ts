import { COMPONENTS } from '@kubelab/lab/self';
import type { CommandTable } from './command.ts';

/** Every command, in the order of `kubelab help`. A command's module is loaded when it is called. */
export const COMMANDS: CommandTable = {
  up: {
    summary: 'start a lab, or add nodes and components to it',
    load: async () => (await import('./up.ts')).up,
  },
  down: {
    summary: 'stop a lab and delete it with all its data',
    load: async () => (await import('./down.ts')).down,
  },
  start: {
    summary: 'start a node or component, or the whole lab',
    load: async () => (await import('./start-stop.ts')).start,
  },
  stop: {
    summary: 'stop a node or component, or the whole lab',
    load: async () => (await import('./start-stop.ts')).stop,
  },
  demo: {
    summary: 'deploy a small application to experiment with',
    load: async () => (await import('./demo.ts')).demo,
  },
  learn: {
    summary: 'list the lessons, or start one in a separate lab',
    load: async () => (await import('./learn.ts')).learn,
  },
  kubectl: {
    summary: 'run kubectl against the lab, even if none is installed',
    load: async () => (await import('./kubectl.ts')).kubectl,
  },
  kill: {
    summary: 'kill a node or component to simulate a crash',
    load: async () => (await import('./member-ops.ts')).kill,
  },
  pause: { summary: 'freeze a node or component', load: async () => (await import('./member-ops.ts')).pause },
  resume: {
    summary: 'unfreeze a paused node or component',
    load: async () => (await import('./member-ops.ts')).resume,
  },
  cut: {
    summary: 'disconnect a node or component from the network',
    load: async () => (await import('./member-ops.ts')).cut,
  },
  reconnect: {
    summary: 'restore the network connection after "cut"',
    load: async () => (await import('./member-ops.ts')).reconnect,
  },
  why: {
    summary: 'explain why a pod is not running, or what blocks another object',
    load: async () => (await import('./why.ts')).why,
  },
  trace: {
    summary: "show the effects of an object's last change, step by step",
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
    summary: 'drain a node and remove it from the lab',
    load: async () => (await import('./remove.ts')).remove,
  },
  labs: { summary: 'list the labs', load: async () => (await import('./labs.ts')).labs },
  status: {
    summary: 'show components, leaders, nodes and their pods',
    load: async () => (await import('./status.ts')).status,
  },
  load: {
    summary: 'make an image or an image archive available to all nodes',
    load: async () => (await import('./load.ts')).load,
  },
  logs: {
    summary: 'show the log of a node or component',
    load: async () => (await import('./logs.ts')).logs,
  },
  record: {
    summary: 'write the recent history of a lab to one HTML file',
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
    summary: 'save the objects, volume data and nodes under a name',
    load: async () => (await import('./save.ts')).save,
  },
  saves: { summary: "list the lab's saves", load: async () => (await import('./save.ts')).saves },
  reset: {
    summary: 'return to a save, or to the initial state of the lab',
    load: async () => (await import('./reset.ts')).reset,
  },
  backup: {
    summary: 'back up a whole lab to one file',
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
  cp: { summary: 'copy files to or from a node', load: async () => (await import('./shell.ts')).copy },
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
    summary: 'print a folder of envtest binaries for testing Go operators',
    load: async () => (await import('./envtest.ts')).envtest,
  },
  kind: {
    summary: "run kind's commands, for tools and scripts that call kind",
    load: async () => (await import('./kind.ts')).kind,
  },
  crashtest: {
    summary: 'find the bugs in an operator that only a crash or a stale cache reveals',
    load: async () => (await import('./crashtest.ts')).crashtest,
  },
  doctor: {
    summary: 'check whether this machine can run a lab, and how to fix it',
    load: async () => (await import('./doctor.ts')).doctor,
  },
  completion: {
    summary: 'print the completion script for bash, zsh or fish',
    load: async () => (await import('./completion.ts')).completion(COMMANDS),
  },
  version: {
    summary: 'print the versions of kubelab and of its Kubernetes',
    load: async () => (await import('./version.ts')).version,
  },
};

export function usage(): string {
  const rows = Object.entries(COMMANDS).map(([name, { summary }]) => `  ${name.padEnd(13)}${summary}`);
  return [
    'kubelab runs a Kubernetes cluster that you can inspect, break and reset.',
    '',
    'Usage: kubelab <command> [flags]',
    '',
    'Commands:',
    ...rows,
    '',
    'Components that you can run directly, with the same flags as upstream:',
    `  ${COMPONENTS.join(', ')}`,
    '',
    'A "member" is a node or component of a lab, such as node-1 or etcd-2.',
    'Run "kubelab <command> --help" for more information about a command.',
    '',
  ].join('\n');
}
