using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>The shares of the budget whose memory clients can hold, by sending or reading slowly.</summary>
internal sealed class ClientMemory(MemoryBudget budget, TimeProvider time)
{
    /// <summary>Smaller requests and responses are not counted. The limits of their connection and the share for writes bound them.</summary>
    public const int SmallBytes = 4096;

    public RequestBuffers Requests { get; } = new(new ClientBuffers(budget.Requests, time));

    public ClientBuffers Responses { get; } = new(budget.Responses, time);

    public QueuedEvents Events { get; } = new(budget.Events, time);

    /// <summary>For services that run without a node.</summary>
    public static ClientMemory CreateDefault() => new(MemoryBudget.OfProcess(), TimeProvider.System);
}
