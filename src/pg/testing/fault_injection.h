/*
 * Making system calls and allocations fail, in the test library only.
 */
#ifndef LAKE_FAULT_INJECTION_H
#define LAKE_FAULT_INJECTION_H

/* Defines the settings that select a fault. */
extern void fault_injection_init(void);

#endif							/* LAKE_FAULT_INJECTION_H */
