using WebEtcd.Node.Services.Members;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Tests.Testing;

/// <summary>The health of a node, as a test sets it.</summary>
internal sealed class FakeHealth : INodeHealth
{
    public bool HasLeader { get; set; } = true;

    public bool IsStalled { get; set; }

    public bool IsLearner { get; set; }

    public string? ClusterVersion { get; set; } = "3.5.0";

    public IReadOnlyList<AlarmMember> Alarms { get; set; } = [];

    public Func<CancellationToken, ValueTask> Linearizable { get; set; } = _ => ValueTask.CompletedTask;

    public int SerializableReads { get; private set; }

    public int LinearizableReads { get; private set; }

    public IReadOnlyList<ulong> AwaitedVoters { get; set; } = [];

    public IReadOnlyList<ulong> FindAwaitedVoters() => AwaitedVoters;

    public ValueTask<bool> WaitForLeaderAsync(CancellationToken cancellation) => ValueTask.FromResult(HasLeader);

    public ValueTask SerializableReadAsync(CancellationToken cancellation)
    {
        SerializableReads++;
        return ValueTask.CompletedTask;
    }

    public ValueTask LinearizableReadAsync(CancellationToken cancellation)
    {
        LinearizableReads++;
        return Linearizable(cancellation);
    }
}
