import { HttpError } from '../../http-error.ts';
import type { ProcessSpec } from '../../runtime/cri/tasks.ts';

/**
 * Resolves a user such as `postgres`, `1000` or `1000:staff`, given the contents of a container's /etc/passwd
 * and /etc/group.
 */
export function userOf(wanted: string, passwd: string, group: string): ProcessSpec['user'] {
  const [name = '', groupName] = wanted.split(':');
  const users = rows(passwd);
  const groups = rows(group);
  const isNumber = (text: string) => /^\d+$/.test(text);
  const user = users.find((row) => row[0] === name) ?? users.find((row) => isNumber(name) && row[2] === name);
  if (user === undefined && !isNumber(name))
    throw new HttpError(400, `unable to find user ${name}: no matching entries in passwd file`);
  const found = groups.find((row) => row[0] === groupName);
  if (groupName !== undefined && found === undefined && !isNumber(groupName))
    throw new HttpError(400, `unable to find group ${groupName}: no matching entries in group file`);
  const gid = groupName === undefined ? Number(user?.[3] ?? 0) : Number(found?.[2] ?? groupName);
  const member = user?.[0] ?? name;
  const others = groups.filter((row) => row[3]?.split(',').includes(member)).map((row) => Number(row[2]));
  return { uid: Number(user?.[2] ?? name), gid, additionalGids: groupName === undefined ? others : [] };
}

function rows(text: string): string[][] {
  return text.split('\n').map((line) => line.trim().split(':'));
}
