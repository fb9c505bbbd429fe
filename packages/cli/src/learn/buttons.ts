/** The handlers for the buttons in the dashboard's lesson pane. They run in the tutor process. */
import {
  back,
  begin,
  foldersNamed,
  help,
  isUnderWay,
  next,
  readLesson,
  readPlace,
  repeat,
} from '@kubelab/learn';
import type { Press } from '@kubelab/learn/tutor';
import { SILENT } from '../reporter.ts';
import { hostOf, type LessonLabOptions, runningLab } from './lesson-lab.ts';

export function buttonsOf(given: LessonLabOptions): Press {
  return async ({ button, skips }, tell) => {
    const say = (line: string) => tell(`${line}\n`);
    const options = { ...given, reporter: { ...SILENT, info: say, warn: say } };
    const lab = await runningLab(options);
    const host = { ...hostOf(lab, options), tell };
    if (button === 'next') return typeof (await next(lab, host, { skips })) !== 'object';
    if (button === 'hint' || button === 'solution') help(lab, button);
    else if (button === 'back') back(lab);
    else if (button === 'repeat') await repeat(lab, host);
    else if (button === 'again') await begin(lab, readLesson(readPlace(lab.folder)?.folder ?? ''), host);
    else {
      const lesson = readLesson(foldersNamed(button)[0] ?? '');
      if (!isUnderWay(lab, lesson)) await begin(lab, lesson, host);
    }
    return true;
  };
}
