// These tests mostly wait for timeouts of the transport, so more of them run at a time than there are processors.
[assembly: Xunit.v3.Parallelization(MaxThreads = 8)]
