/** How GNU tar packs the files of claims, for backups and for saves. */
const XATTRS = ['--xattrs', '--xattrs-include=*', '--xattrs-exclude=security.selinux'];
/** With these words it keeps holes and extended attributes. Labels of SELinux belong to the machine. */
export const EXACT = { create: ['--format=posix', '--sparse', ...XATTRS], extract: XATTRS } as const;
/** Pods keep writing while their data is read. */
export const HARMLESS = /changed as we read it|removed before we read it|File shrank by|socket ignored/;
