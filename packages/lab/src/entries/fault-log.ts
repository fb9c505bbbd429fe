/** The files through which commands and the lab's stopwatch communicate. */
export {
  ANNOUNCEMENT_MS,
  type Announcement,
  followAnnouncements,
  publishStopwatches,
  readStopwatches,
} from '../fault-log.ts';
