import { forbidden, invalid, required, tooLong } from '../../field-errors.ts';
import type { VolumeAttachment } from '../../generated/types.ts';
import { CLIENT_METADATA, type KindRules } from '../../kind-rules.ts';
import { validateInlineVolume } from '../core/persistent-volume/validation.ts';
import { dnsSubdomain, type Errors, unchanged } from '../shared/checks.ts';
import { withNameAndAge } from '../shared/table.ts';
import { validateCsiDriverName } from '../shared/volume-sources.ts';

const METADATA_BYTES_MAX = 256 * 1024;
const ERROR_BYTES_MAX = 1024;

export const volumeAttachmentRules: KindRules<VolumeAttachment> = {
  statusIgnores: CLIENT_METADATA,
  allowsUnconditionalUpdate: false,
  firstStatus: () => ({ attached: false }),
  validate: validateVolumeAttachment,
  validateStatus: validateVolumeAttachment,
  deletion: { answersWithObject: true },
  printer: withNameAndAge(
    ['Name', 'Attacher', 'PV', 'Node', 'Attached:boolean', 'Age'],
    ({ spec, status }) => [
      spec.attacher,
      spec.source.persistentVolumeName ?? '',
      spec.nodeName,
      status?.attached ?? false,
    ],
  ),
};

function* validateVolumeAttachment(attachment: VolumeAttachment, old?: VolumeAttachment): Errors {
  const { spec, status } = attachment;
  yield* validateCsiDriverName(spec.attacher, 'spec.attacher');
  yield* validateAttached(spec.source, 'spec.source');
  yield* dnsSubdomain('spec.nodeName', spec.nodeName);
  const metadata = Object.entries(status?.attachmentMetadata ?? {}).flat();
  if (Buffer.byteLength(metadata.join('')) > METADATA_BYTES_MAX)
    yield tooLong('status.attachmentMetadata', METADATA_BYTES_MAX);
  for (const field of ['attachError', 'detachError'] as const) {
    const code = status?.[field]?.errorCode ?? 0;
    if (code < 0 && code !== old?.status?.[field]?.errorCode)
      yield invalid(`status.${field}.errorCode`, code, 'must be between 0 and 2147483647, inclusive');
    if (Buffer.byteLength(status?.[field]?.message ?? '') > ERROR_BYTES_MAX)
      yield tooLong(`status.${field}.message`, ERROR_BYTES_MAX);
  }
  if (old !== undefined) {
    yield* unchanged('spec', spec, old.spec);
    return;
  }
  const { persistentVolumeName: name } = spec.source;
  if (name !== undefined) yield* dnsSubdomain('spec.source.persistentVolumeName', name);
}

function* validateAttached(source: VolumeAttachment['spec']['source'], path: string): Errors {
  const { persistentVolumeName: name, inlineVolumeSpec: inline } = source;
  const why = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName';
  if (name !== undefined && inline !== undefined) yield forbidden(path, why);
  else if (inline !== undefined) yield* validateInlineVolume(inline, `${path}.inlineVolumeSpec`);
  else if (name === undefined) yield required(path, why);
  else if (name === '')
    yield required(`${path}.persistentVolumeName`, 'must specify non empty persistentVolumeName');
}
