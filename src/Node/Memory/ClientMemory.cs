using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>The shares of the budget whose memory clients can hold, by sending or reading slowly, and the gate for all other memory.</summary>
internal sealed class ClientMemory(MemoryBudget budget, TimeProvider time, IHeap? heap = null)
{
    /// <summary>Smaller requests and responses are not counted. The limits of their connection and the share for writes bound them.</summary>
    public const int SmallBytes = 4096;

    public MemoryBudget Budget => budget;

    public MemoryGate Gate { get; } = new(budget, heap, time);

    public RequestBuffers Requests { get; } = new(budget, time);

    public RequestObjects Objects { get; } = new(budget);

    public MessageMemory Messages => LazyInitializer.EnsureInitialized(ref field, () => new MessageMemory(Budget, Gate, time));

    public Negotiations Negotiations { get; } = new(budget, time);

    public ClientBuffers Responses { get; } = new(budget.Responses, time);

    public QueuedEvents Events { get; } = new(budget.Events, time);

    public RenewalMemory Renewals { get; } = new(budget);

    /// <summary>For services that run without a node.</summary>
    public static ClientMemory CreateDefault() => new(MemoryBudget.OfProcess(), TimeProvider.System);
}
