/*
 * Finds the calls of lake.at and lake.changes in FROM and has them converted.
 */
#ifndef LAKE_PLANNER_HOOK_H
#define LAKE_PLANNER_HOOK_H

/* Installs the planner hook that converts the calls. */
extern void call_planner_init(void);

#endif							/* LAKE_PLANNER_HOOK_H */
