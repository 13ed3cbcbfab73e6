namespace WebEtcd.Shared.Protos;

public sealed partial class InternalRaftRequest
{
    /// <summary>How long a folder limit has delayed this request, in <see cref="System.Diagnostics.Stopwatch"/> ticks. It is not encoded.</summary>
    public long LimitDelayTicks { get; set; }
}
