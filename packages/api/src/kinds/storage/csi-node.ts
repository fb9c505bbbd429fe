import { duplicate, invalid, required, unique, withPaths } from '../../field-errors.ts';
import type { CSINode } from '../../generated/types.ts';
import { CLIENT_METADATA, type KindRules } from '../../kind-rules.ts';
import { type Errors, immutable, nonNegative, qualifiedName } from '../shared/checks.ts';
import { withNameAndAge } from '../shared/table.ts';
import { validateCsiDriverName } from '../shared/volume-sources.ts';

const NODE_ID_MAX = 256;

export const csiNodeRules: KindRules<CSINode> = {
  allowsUnconditionalUpdate: false,
  statusIgnores: CLIENT_METADATA,
  validate: validateCsiNode,
  deletion: { answersWithObject: true },
  printer: withNameAndAge(['Name', 'Drivers:integer', 'Age'], ({ spec }) => [(spec?.drivers ?? []).length]),
};

function* validateCsiNode({ spec }: CSINode, old?: CSINode): Errors {
  const names = new Set<string>();
  for (const [driver, at] of withPaths(spec?.drivers, 'spec.drivers')) {
    const { name, nodeID, topologyKeys = [] } = driver;
    yield* validateCsiDriverName(name, `${at}.name`);
    if (nodeID === '') yield required(`${at}.nodeID`);
    if (nodeID.length > NODE_ID_MAX)
      yield invalid(`${at}.nodeID`, nodeID, `must be ${NODE_ID_MAX} characters or less`);
    yield* nonNegative(`${at}.allocatable.count`, driver.allocatable?.count);
    yield* unique(`${at}.name`, name, names);
    for (const [i, key] of topologyKeys.entries()) {
      if (key === '') yield required(at);
      if (topologyKeys.indexOf(key) < i) yield duplicate(at, key);
      yield* qualifiedName(at, key);
    }
  }
  // Only the volume limit of a registered driver can change.
  for (const { allocatable: _before, ...before } of old?.spec?.drivers ?? [])
    for (const { allocatable: _now, ...driver } of spec?.drivers ?? [])
      if (driver.name === before.name) yield* immutable('spec.drivers', driver, before);
}
