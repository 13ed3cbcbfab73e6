using Google.Protobuf;
using WebEtcd.Peers;
using WebEtcd.Shared.Protos.Tokens;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Security;

/// <summary>
/// Looks up a token on all other members at once. Any client can send unknown tokens, so only a few lookups run at a time; further lookups wait.
/// </summary>
internal sealed class PeerTokenLookup(IPeerTransport peers, MembershipStore members, ulong ownMemberId, TimeProvider time) : IPeerTokenLookup, IDisposable
{
    private const int MaxConcurrentLookups = 4;

    // Longer than a restarted member needs to respond. If no member finds the token in this time, the client must sign in again.
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(4);

    private readonly SemaphoreSlim _slots = new(MaxConcurrentLookups);

    public async Task<FindTokenResponse?> FindAsync(FindTokenRequest request, CancellationToken cancellation)
    {
        IReadOnlyList<ulong> others = members.OthersThan(ownMemberId);
        if (others.Count == 0 || !await TryTakeSlotAsync(cancellation))
        {
            return null;
        }

        try
        {
            return await FindFirstAsync(others, request.ToByteArray(), cancellation);
        }
        finally
        {
            _slots.Release();
        }
    }

    public void Dispose() => _slots.Dispose();

    private async Task<bool> TryTakeSlotAsync(CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(LookupTimeout, time);
        using var timeoutOrCaller = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            await _slots.WaitAsync(timeoutOrCaller.Token);
            return true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    private async Task<FindTokenResponse?> FindFirstAsync(IReadOnlyList<ulong> others, byte[] request, CancellationToken cancellation)
    {
        using var lookup = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        IEnumerable<Task<PeerAnswer<FindTokenResponse>>> answers = others.Select(other =>
            peers.AskAsync(other, PeerMethod.FindToken, request, FindTokenResponse.Parser.ParseFrom, LookupTimeout, time, lookup.Token));
        await foreach (Task<PeerAnswer<FindTokenResponse>> answer in Task.WhenEach(answers))
        {
            // A member that is silent counts as a member without the token.
            if ((await answer).Value is { User.Length: > 0 } found)
            {
                await lookup.CancelAsync();
                return found;
            }
        }

        return null;
    }
}

/// <summary>Looks up a token on other members, because this member loses its tokens when it restarts.</summary>
internal interface IPeerTokenLookup
{
    /// <summary>Returns the user of the token; null if no member that responds in time has the token. Does not throw if a member is unreachable.</summary>
    Task<FindTokenResponse?> FindAsync(FindTokenRequest request, CancellationToken cancellation);
}
