/** Short manifests to start from. They work together, and their image is in every lab without a download. */
const IMAGE = 'localhost/kubelab-toolbox:1';

const SERVER = `image: ${IMAGE}
command: [node, -e, "http.createServer((_, r) => r.end(os.hostname())).listen(8080)"]
ports:
  - containerPort: 8080`;
const SLEEPER = `image: ${IMAGE}\ncommand: [sleep, "3600"]`;
const TASK = `image: ${IMAGE}\ncommand: [date]`;

const indented = (columns: number, text: string) => text.replaceAll('\n', `\n${' '.repeat(columns)}`);
const containers = (name: string, fields: string) =>
  `containers:\n  - name: ${name}\n    ${indented(4, fields)}`;

const workload = (name: string, fields: string) => `selector:
  matchLabels:
    app: ${name}
template:
  metadata:
    labels:
      app: ${name}
  spec:
    ${indented(4, containers(name, fields))}`;

const JOB = `template:
  spec:
    restartPolicy: Never
    ${indented(4, containers('date', TASK))}`;

const INGRESS = `ingressClassName: kubelab
rules:
  - host: web.kubelab.localhost
    http:
      paths:
        - path: /
          pathType: Prefix
          backend:
            service:
              name: web
              port:
                number: 80`;

const spec = (fields: string) => `spec:\n  ${indented(2, fields)}\n`;

const PARTS: readonly (readonly [apiVersion: string, kind: string, name: string, rest: string])[] = [
  ['v1', 'Pod', 'sleeper', spec(containers('sleeper', SLEEPER))],
  ['apps/v1', 'Deployment', 'web', spec(`replicas: 2\n${workload('web', SERVER)}`)],
  ['apps/v1', 'StatefulSet', 'db', spec(`replicas: 2\nserviceName: db\n${workload('db', SLEEPER)}`)],
  ['apps/v1', 'DaemonSet', 'agent', spec(workload('agent', SLEEPER))],
  ['batch/v1', 'Job', 'date', spec(JOB)],
  [
    'batch/v1',
    'CronJob',
    'date',
    spec(`schedule: "* * * * *"\njobTemplate:\n  spec:\n    ${indented(4, JOB)}`),
  ],
  ['v1', 'Service', 'web', spec('selector:\n  app: web\nports:\n  - port: 80\n    targetPort: 8080')],
  ['networking.k8s.io/v1', 'Ingress', 'web', spec(INGRESS)],
  ['v1', 'ConfigMap', 'settings', 'data:\n  greeting: Hello\n'],
  ['v1', 'Secret', 'credentials', 'stringData:\n  password: change-me\n'],
  [
    'v1',
    'PersistentVolumeClaim',
    'data',
    spec('accessModes: [ReadWriteOnce]\nresources:\n  requests:\n    storage: 100Mi'),
  ],
  ['v1', 'Namespace', 'playground', ''],
];

const headOf = (apiVersion: string, kind: string, name: string) =>
  `apiVersion: ${apiVersion}\nkind: ${kind}\nmetadata:\n  name: ${name}\n`;

export const EXAMPLE_KINDS = PARTS.map(([, kind]) => kind);

/** Returns the example of a common kind, or only the first lines of any other kind. */
export function exampleOf(kind: string, apiVersion?: string): string {
  const found = PARTS.find((each) => each[1] === kind && (apiVersion ?? each[0]) === each[0]);
  return found === undefined
    ? headOf(apiVersion ?? '', kind, 'example')
    : headOf(found[0], kind, found[2]) + found[3];
}
