// Many tests wait for a sync of the disk or for a timer, so more of them run at a time than a small machine has processors.
[assembly: Xunit.v3.Parallelization(MaxThreads = 4)]
