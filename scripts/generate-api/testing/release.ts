/** A miniature Kubernetes repository with one invented API group, in the formats that upstream publishes. */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { stringify } from 'yaml';
import { EXTRA_ROOTS } from '../served.ts';

export interface Release {
  readonly minor: number;
  /** The API versions that serve the kind Kite. */
  readonly versions: readonly string[];
  /** Additional string fields of KiteSpec, each with its feature gate. */
  readonly fields: Readonly<Record<string, string>>;
  readonly shapes: readonly string[];
  /** Each gate's history, with entries such as `1.40 Beta on locked`. */
  readonly gates: Readonly<Record<string, readonly string[]>>;
}

const STAGING = 'staging/src/k8s.io';
const GROUP = 'toys.k8s.io';

function goTypes({ fields, shapes }: Release): string {
  const extra = Object.entries(fields).map(
    ([name, gate]) => `\t// +featureGate=${gate}\n\tX${name} *string \`json:"${name},omitempty"\`\n`,
  );
  return `type Kite struct {
\tSpec KiteSpec \`json:"spec"\`
}

// +enum
type Shape string

const (
${shapes.map((shape) => `\tShape${shape} Shape = "${shape}"\n`).join('')})

type Frame struct {
\t// +default="Delta"
\tShape Shape \`json:"shape,omitempty"\`
}

type KiteSpec struct {
\tFrame \`json:",inline"\`
\tRibbons []string \`json:"ribbons,omitempty"\`
${extra.join('')}}
`;
}

function proto({ fields }: Release, version: string): string {
  const extra = Object.keys(fields).map((name, index) => `  optional string ${name} = ${index + 3};\n`);
  return `package k8s.io.api.toys.${version};
message Kite {
  optional KiteSpec spec = 2;
}
message Frame {
  optional string shape = 1;
}
message KiteSpec {
  optional Frame frame = 1;
  repeated string ribbons = 2;
${extra.join('')}}
`;
}

const LIFECYCLE = `func (in *Kite) APILifecycleDeprecated() (major, minor int) {
\treturn 1, 41
}
func (in *Kite) APILifecycleRemoved() (major, minor int) {
\treturn 1, 44
}
func (in *Kite) APILifecycleReplacement() schema.GroupVersionKind {
\treturn schema.GroupVersionKind{Group: "${GROUP}", Version: "v1", Kind: "Kite"}
}
`;

const CLIENT_GATES = `var gates = map[Feature]VersionedSpecs{
\tPatientClient: {
\t\t{Version: version.MustParse("1.38"), Default: false, PreRelease: Alpha},
\t\t{Version: version.MustParse("1.39"), Default: true, PreRelease: GA, LockToDefault: true},
\t},
}
`;

function swagger({ versions, fields }: Release): object {
  const definitions: Record<string, object> = Object.fromEntries(EXTRA_ROOTS.map((id) => [id, {}]));
  const paths: Record<string, object> = {};
  for (const version of versions) {
    const id = `io.k8s.api.toys.${version}.Kite`;
    const gvk = { group: GROUP, version, kind: 'Kite' };
    const operation = (action: string) => ({
      'x-kubernetes-action': action,
      'x-kubernetes-group-version-kind': gvk,
    });
    paths[`/apis/${GROUP}/${version}/namespaces/{namespace}/kites`] = {
      get: operation('list'),
      post: operation('post'),
    };
    definitions[id] = {
      properties: { spec: { $ref: `#/definitions/${id}Spec` } },
      'x-kubernetes-group-version-kind': [gvk],
    };
    definitions[`${id}Spec`] = {
      properties: {
        ribbons: { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'set' },
        ...Object.fromEntries(['shape', ...Object.keys(fields)].map((name) => [name, { type: 'string' }])),
      },
    };
  }
  return { definitions, paths };
}

function gateList({ gates }: Release): string {
  const specOf = (entry: string) => {
    const [version, preRelease, state, lock] = entry.split(' ');
    return { default: state === 'on', lockToDefault: lock === 'locked', preRelease, version };
  };
  return stringify(
    Object.entries(gates).map(([name, history]) => ({ name, versionedSpecs: history.map(specOf) })),
  );
}

/** Returns the text of each file, keyed by its path. */
export function filesOf(release: Release): Record<string, string> {
  const files: Record<string, string> = {
    'api/openapi-spec/swagger.json': JSON.stringify(swagger(release)),
    'test/compatibility_lifecycle/reference/versioned_feature_list.yaml': gateList(release),
    [`${STAGING}/component-base/version/base.go`]: `const DefaultKubeBinaryVersion = "1.${release.minor}"\n`,
    [`${STAGING}/client-go/features/known_features.go`]: CLIENT_GATES,
    [`${STAGING}/api/toys/v1beta1/zz_generated.prerelease-lifecycle.go`]: LIFECYCLE,
  };
  for (const version of release.versions) {
    files[`${STAGING}/api/toys/${version}/types.go`] = goTypes(release);
    files[`${STAGING}/api/toys/${version}/generated.proto`] = proto(release, version);
    files[`api/discovery/apis__${GROUP}__${version}.json`] = JSON.stringify({
      groupVersion: `${GROUP}/${version}`,
      resources: [
        { name: 'kites', kind: 'Kite', shortNames: ['kt'], categories: ['all'] },
        { name: 'kites/status', kind: 'Kite' },
      ],
    });
  }
  return files;
}

export function writeFiles(folder: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    writeFileSync(path.join(folder, name), text);
  }
}
