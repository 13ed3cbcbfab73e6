using Google.Protobuf;
using WebEtcd.Peers;
using WebEtcd.Shared.Protos.Tokens;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Security;

/// <summary>
/// Copies tokens from running members after a start and after a snapshot was installed. Tokens are only in memory, so otherwise users would have to sign in
/// again after a rolling restart. Gives up after about 15 seconds. Tokens that were not copied are then found by <see cref="PeerTokenLookup"/> when clients use
/// them.
/// </summary>
internal sealed class TokenTransfer(SimpleTokens tokens, IPeerTransport peers, MembershipStore members, ulong ownMemberId, TimeProvider time) : BackgroundService
{
    private const int MaxAttempts = 60;
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            Task cleared = tokens.Cleared;
            await CopyAsync(cleared, stoppingToken);
            await cleared.WaitAsync(stoppingToken);
        }
    }

    private async Task CopyAsync(Task cleared, CancellationToken stoppingToken)
    {
        // The membership is reliable only after the log is replayed.
        HashSet<ulong>? remainingMembers = null;
        for (int attempt = 0; attempt < MaxAttempts && remainingMembers is not { Count: 0 } && !cleared.IsCompleted; attempt++)
        {
            await Task.Delay(RetryInterval, time, stoppingToken);
            if (!tokens.IsReplayed)
            {
                continue;
            }

            remainingMembers ??= [.. members.OthersThan(ownMemberId)];
            foreach (ulong member in remainingMembers.ToList())
            {
                if (await tokens.CopyFromAsync(request => ListAsync(member, request, stoppingToken)))
                {
                    remainingMembers.Remove(member);
                }
            }
        }
    }

    private async Task<ListTokensResponse> ListAsync(ulong member, ListTokensRequest request, CancellationToken stopping)
    {
        PeerAnswer<ListTokensResponse> answer = await peers.AskAsync(
            member, PeerMethod.ListTokens, request.ToByteArray(), ListTokensResponse.Parser.ParseFrom, CallTimeout, time, stopping);

        // A member without an answer is asked again, like one that is behind.
        return answer.Value ?? new ListTokensResponse { IsLevel = false };
    }
}
