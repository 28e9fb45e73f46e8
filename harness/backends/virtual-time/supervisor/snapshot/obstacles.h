/* Why a state cannot be saved, which process is the cause, and what the user can do about it. */
#pragma once
#include "base/base.h"

/* The first cause, or NULL. Each step of saving does nothing once it is set. */
extern const char *obstacle;

/* The later refusals are about this process. With NULL, they are about the whole run. */
void suspect(const Process *process);
/* The same for the first process of a node. */
void suspect_node(const Node *node);
/* `format` gives the cause. `remedy` is a literal. */
void refuse(const char *remedy, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Refuses a file in a folder of the sandbox. The cause starts with the path that its node sees. */
void refuse_file(const char *remedy, int folder, const char *name, const char *cause);
/* Answers a command of snapshot.c, and forgets the obstacle. */
void report_obstacle(long bytes);

/* The remedies that several causes share. */
#define BECOME_IDLE "let the node's health check pass only when the work of its start has ended"
#define CLOSE_IT "turn off the feature that keeps it open"
#define DROP_SANDBOX "turn off the program's own sandbox for the test"
#define NO_ATTRIBUTES "let the program keep its metadata in ordinary files"
#define READ_IT "let the receiver read it, or turn off the sender"
#define START_FEWER "let the nodes start fewer processes and threads before they are ready"
#define UPGRADE_KERNEL "use Linux 6.5 or later, with CONFIG_CHECKPOINT_RESTORE and CONFIG_UNIX_DIAG"
#define USE_OTHER_LOOP "choose another event loop in the program's settings, such as one with poll"
#define USE_OTHER_MEMORY "choose another kind of shared memory in the program's settings"
#define USE_VOLUME "keep this file in a volume, or in the node's data folder"
