namespace WebEtcd.Peers;

/// <summary>
/// Keeps a member that has just started unready until it is connected both ways with each voter that may run. A rolling restart stops the next
/// member when this one is ready, and the rest must then reach each other. Only names can delay that, so only peers with names count. Thread-safe.
/// </summary>
internal sealed class LinkReadiness(TimeProvider time)
{
    /// <summary>The usual DNS settings of Kubernetes keep an address for up to 30 seconds.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(45);

    private readonly long _startedAt = time.GetTimestamp();
    private volatile bool _isOver;

    /// <summary>Returns the voters to wait for. After one empty result, the result stays empty. Call only while the member has a leader.</summary>
    public ulong[] FindAwaited(IReadOnlyList<PeerLinkView> voters)
    {
        if (_isOver || time.GetElapsedTime(_startedAt) >= MaxWait)
        {
            return [];
        }

        ulong[] awaited = [.. voters.Where(link => link.HasName && IsAwaited(link)).Select(link => link.MemberId)];
        if (awaited.Length == 0)
        {
            _isOver = true;
        }

        return awaited;
    }

    private static bool IsAwaited(PeerLinkView link) => link switch
    {
        { IsConnected: true } => link.Inbound == InboundState.None,
        { Inbound: not InboundState.None } or { Failure: null } => true,

        // The peer runs. It may reject this member's certificate only until DNS has the new address.
        { Failure.Certificate: { Problem: null } } => true,
        _ => false,
    };
}
