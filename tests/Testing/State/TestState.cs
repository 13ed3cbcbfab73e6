using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Lease;
using WebEtcd.StateMachine.Watch;

namespace WebEtcd.Testing.State;

/// <summary>Settings and parts of a state machine for tests, which change single values with a <c>with</c> expression.</summary>
public static class TestState
{
    public static StateMachineOptions Options => StateMachineOptions.CreateOffline();

    public static WatchOptions Watches => Options.Watches;

    public static Lessor CreateLessor(long minTtlSeconds) => new(minTtlSeconds, Options.LeaseTimes);
}
