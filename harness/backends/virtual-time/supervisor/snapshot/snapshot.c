/* The commands `snapshot`, `restore` and `forget`. snapshot.h has the idea. */
#include "snapshot/snapshot.h"
#include "faults/faults.h"
#include "scheduler/scheduler.h"
#include <sys/statvfs.h>

LASTING Snapshot *snapshot;
static LASTING Snapshot *snapshots;
/* The snapshot of the last restore. The running processes map its pages, so it must stay. */
static LASTING const Snapshot *origin;
/* The last one that was saved or restored. contents.c remembers its copies of the files. */
static LASTING const Snapshot *last_passed;
static LASTING LIST(Renewal) renewals;

static int compare_regions(const void *first, const void *second) {
  const Region *a = first, *b = second;
  return (a->offset > b->offset) - (a->offset < b->offset);
}

static bool is_in_use(const Region *region) {
  FOR_EACH(Snapshot, other, snapshots)
    if (bsearch(region, other->regions.items, other->regions.count, sizeof *region,
                compare_regions))
      return true;
  return false;
}

static void destroy(Snapshot *unlisted) {
  if (last_passed == unlisted) forget_contents();
  EACH(region, unlisted->regions)
    if (!is_in_use(region)) free_region(*region);
  free_pool(unlisted->pool);
}

static void destroy_forgotten(void) {
  for (Snapshot **link = &snapshots, *one; (one = *link);) {
    if (!one->is_forgotten || one == origin) link = &one->next;
    else {
      *link = one->next;
      destroy(one);
    }
  }
}

static int compare_ages(const void *first, const void *second) {
  return ((const SavedProcess *)first)->id.outer - ((const SavedProcess *)second)->id.outer;
}

/* The checks that cost little come first, and change nothing. */
static void describe_run(void) {
  if (!has_own_heap() || trace || !open_store())
    return refuse("raise `ulimit -n`", "this supervisor cannot save itself");
  forget_dead_threads();
  FOR_EACH(Thread, thread, threads) check_thread(thread);
  list_descriptors(&snapshot->own_table, getpid());
  FOR_EACH(Process, process, processes)
    if (!obstacle) describe_process(ADD(snapshot->processes), process);
  describe_zombies();
  if (obstacle) return;
  /* Of several ended children, `wait` returns the one that was created first. */
  if (processes)
    qsort(snapshot->processes.items, snapshot->processes.count, sizeof(SavedProcess), compare_ages);
  EACH(saved, snapshot->processes) {
    check_family(saved);
    if (!saved->process) continue;
    save_table(&saved->table, saved->process);
    check_epolls(&saved->table, saved->process);
  }
  suspect(NULL);
  save_table(&snapshot->own_table, NULL);
  check_epolls(&snapshot->own_table, NULL);
  check_sockets();
}

/* The estimate leaves out shared memory, because the kernel counts it in each process. */
static void check_size(long limit) {
  struct statvfs files = {0};
  statvfs(SANDBOX, &files);
  long size = (files.f_blocks - files.f_bfree) * files.f_frsize;
  long file_size = size, largest = 0;
  FOR_EACH(Process, process, processes) {
    char *status = read_proc(process->pid, "status");
    long own = find_field(status, "RssAnon:", 10) << 10;
    free(status);
    size += own;
    if (own > later(largest, file_size)) suspect(process);
    largest = later(largest, own);
  }
  if (size > limit)
    refuse(largest > file_size ? "give this program a smaller heap or cache"
                               : "let the nodes start with smaller files",
           "the run takes more than %ld MB", limit >> 20);
  suspect(NULL);
}

/* Returns whether saving has damaged the run. */
static bool save_run(long limit) {
  check_size(limit);
  describe_run();
  if (!obstacle) save_segments(NULL);
  for (const Node *node = nodes; node < nodes + MAX_NODES && !obstacle; node++)
    if (node->jail && node->jail->first) save_segments(node->jail);
  if (!obstacle) {
    save_files(&snapshot->files);
    last_passed = snapshot;
  }
  save_places();
  suspect(NULL);
  if (!obstacle) save_last_ids();
  EACH(saved, snapshot->processes)
    if (saved->process && !obstacle) save_process(saved);
  suspect(NULL);
  if (!obstacle) save_ready_events(0);
  bool is_damaged = !obstacle && take_from_sockets();
  close_copies();
  if (!obstacle) snapshot->own_state = save_own_state();
  await_later_times();
  return is_damaged;
}

static void report(void) {
  struct stat status = {0};
  fstat(store, &status);
  report_obstacle(status.st_blocks * 512);
}

/* Notes that a file, a pipe or a socket has another inode than at the time of the snapshot. */
void note_renewal(const struct stat *old, const struct stat *new) {
  if (old->st_dev != new->st_dev || old->st_ino != new->st_ino)
    *ADD(renewals) = (Renewal){old->st_dev, new->st_dev, old->st_ino, new->st_ino};
}

static ino_t renew_inode(dev_t device, ino_t inode) {
  EACH(renewal, renewals)
    if (renewal->old_device == device && renewal->old_inode == inode) return renewal->new_inode;
  return inode;
}

static ino_t renew_socket(ino_t inode) {
  FOR_EACH(Object, object, snapshot->objects)
    if (object->kind == SOCKET && object->status.st_ino == inode)
      return renew_inode(object->status.st_dev, inode);
  return 0;
}

static long renew_eventfd(long id) {
  char info[512];
  FOR_EACH(Object, object, snapshot->objects) {
    if (object->kind != EVENTFD || object->eventfd_id != id) continue;
    read_text(info, sizeof info, "/proc/self/fdinfo/%d", object->fd);
    return find_field(info, "eventfd-id:", 10);
  }
  return LONG_MAX;
}

/* The supervisor's lists know some objects by numbers that the kernel has chosen. */
static void renew_numbers(void) {
  FOR_EACH(Tree, tree, trees)
    for (int i = 0; i < 2; i++)
      tree->output_inodes[i] = renew_inode(tree->pipe_device, tree->output_inodes[i]);
  renew_handshakes(renew_socket);
  renew_timeouts(renew_socket);
  renew_timers(renew_eventfd);
  for (const Node *node = nodes; node < nodes + MAX_NODES; node++)
    FOR_EACH(DataFile, file, find_disk(node)->log.files) {
      struct stat status;
      if (fstat(file->fd, &status)) fail("cannot inspect a data file");
      file->device = status.st_dev;
      file->inode = status.st_ino;
    }
}

static void apply_renewals(void) {
  renew_files(renewals.items, renewals.count);
  renewals = (typeof(renewals)){0};
}

static void restore_run(void) {
  pool = NULL;
  end_all_trees();
  check_leftovers();
  clear_own_table(&snapshot->own_table);
  restore_own_state(snapshot->own_state);
  restore_addresses();
  restore_files(&snapshot->files);
  apply_renewals();
  spawn_processes();
  restore_objects();
  EACH(saved, snapshot->processes)
    if (saved->process) restore_process(saved);
  restore_last_ids();
  close_channel();
  restore_own_table(&snapshot->own_table);
  restore_interests(0);
  renew_numbers();
  apply_renewals();
  close_copies();
  FOR_EACH(Nameless, file, snapshot->nameless) close(file->fd);
  await_later_times();
  free_pool(pool);
  origin = last_passed = snapshot;
  destroy_forgotten();
}

SERVE(snapshot) {
  pool = NULL;
  snapshot = allot(sizeof *snapshot);
  *snapshot = (Snapshot){snapshots, in.id, .mount_count = mount_count, .channel = 3};
  bool is_damaged = save_run(in.limit);
  snapshot->pool = pool;
  snapshot->is_complete = true;
  if (obstacle) {
    destroy(snapshot);
    return report();
  }
  qsort(snapshot->regions.items, snapshot->regions.count, sizeof(Region), compare_regions);
  snapshots = snapshot;
  if (is_damaged) restore_run();
  report();
}

static Snapshot *find_snapshot(long id) {
  FOR_EACH(Snapshot, one, snapshots)
    if (one->id == id && !one->is_forgotten) return one;
  fail("there is no snapshot %ld", id);
}

/*
 * A process that wakes up stays on its processor if that is free. So of two supervisors that share
 * one, only the first moves. The restored processes inherit the choice.
 */
static void offer_processor(int idle) {
  cpu_set_t set;
  CPU_ZERO(&set);
  CPU_SET(sched_getcpu(), &set);
  CPU_SET(idle, &set);
  if (sched_setaffinity(0, sizeof set, &set)) return;
  usleep(100);
  CPU_ZERO(&set);
  CPU_SET(sched_getcpu(), &set);
  sched_setaffinity(0, sizeof set, &set);
}

SERVE(restore) {
  snapshot = find_snapshot(in.id);
  /* This includes every new jail. */
  if (snapshot->mount_count != mount_count) {
    refuse("start all services before the test begins", "the mounts have changed");
    return report();
  }
  if (in.idle_processor >= 0) offer_processor(in.idle_processor);
  restore_run();
  report();
}

SERVE(forget) {
  find_snapshot(in.id)->is_forgotten = true;
  destroy_forgotten();
  report();
}
