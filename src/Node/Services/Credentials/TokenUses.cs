using Google.Protobuf;
using WebEtcd.Node.Security;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Services.Credentials;

/// <summary>
/// The last uses of named tokens. Each member keeps its own in memory, and a list asks all members. To outlast restarts, a use is also
/// written to the log, once an hour for each token. The same job ends idle streams of tokens that were revoked or have expired.
/// </summary>
internal sealed class TokenUses(
    NamedTokens tokens, EtcdStateMachine machine, Proposer proposer, IPeerTransport peers, ResponseHeaders headers, CoalescedTime time)
    : BackgroundService
{
    /// <summary>Limits a log entry and a response to another member to less than a megabyte.</summary>
    private const int MaxUses = 5000;

    private const long RecordIntervalMs = 60 * 60 * 1000;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Returns the last use of each token that this member, or another one that answers, has in memory.</summary>
    public async Task<ILookup<string, NamedTokenUse>> CollectAsync(CancellationToken cancellation)
    {
        IEnumerable<ulong> others = machine.Membership.OthersThan(headers.MemberId);
        IEnumerable<NamedTokenUse>[] ofOthers = await Task.WhenAll(others.Select(member => AskAsync(member, cancellation)));
        return ofOthers.SelectMany(static uses => uses).Concat(tokens.Uses).ToLookup(static use => use.Id, StringComparer.Ordinal);
    }

    /// <summary>Handles the call of another member.</summary>
    public Task<ReadOnlyMemory<byte>> AnswerAsync()
    {
        var newest = new NamedTokenUses { Uses = { tokens.Uses.OrderByDescending(static use => use.TimeMs).Take(MaxUses) } };
        return Task.FromResult<ReadOnlyMemory<byte>>(newest.ToByteArray());
    }

    /// <summary>Writes the uses to the log that are much later than the stored ones.</summary>
    public async Task RecordAsync(CancellationToken cancellation)
    {
        NamedTokenTable stored = machine.Auth.State.NamedTokens;
        NamedTokenUse[] due = [.. tokens.Uses.Where(use => IsDue(use, stored)).Take(MaxUses)];
        if (due.Length == 0)
        {
            return;
        }

        try
        {
            var request = new NamedTokenRequest { Used = new NamedTokenUses { Uses = { due } } };
            await proposer.ProposeAsNodeAsync<EmptyResponse>(new InternalRaftRequest { NamedToken = request }, cancellation);
        }
        catch (EtcdException)
        {
            // There is no quorum. The uses are still due next time.
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        Task recording = Task.CompletedTask;
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            tokens.EndInvalid();

            // Without a quorum a proposal takes long, and must not delay the end of expired tokens.
            if (recording.IsCompleted)
            {
                await recording;
                recording = RecordAsync(stoppingToken);
            }
        }
    }

    private static bool IsDue(NamedTokenUse use, NamedTokenTable stored) =>
        stored.Find(use.Id) is { } token && use.TimeMs - (token.LastUse?.TimeMs ?? 0) >= RecordIntervalMs;

    private async Task<IEnumerable<NamedTokenUse>> AskAsync(ulong member, CancellationToken cancellation)
    {
        PeerAnswer<NamedTokenUses> answer = await peers.AskAsync(
            member, PeerMethod.TokenUses, default, NamedTokenUses.Parser.ParseFrom, CallTimeout, time, cancellation);

        // The uses on a member without an answer are known from the log.
        return answer.Value?.Uses ?? [];
    }
}
