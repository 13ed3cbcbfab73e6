using System.Globalization;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Monitors;
using WebEtcd.Node.Services;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// Compares the store of this member with those of the others when the node starts. The client port opens when the comparison ends, but after <see cref="MaxWait"/> at the
/// latest, since the hash of a large store takes longer. If the store was just received from another member, the port opens at once, because this member has already been away
/// for long. The comparison then ends while the node serves.
/// </summary>
internal sealed partial class StartupComparison(
    DivergenceCheck check,
    EtcdStateMachine machine,
    ResponseHeaders headers,
    Proposer proposer,
    FailStop failStop,
    TimeProvider time,
    ILogger<StartupComparison> logger,
    MembershipKeeper? keeper = null) : IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stop = new();
    private Task<StoreHashes>? _hashes;

    /// <summary>Begins the comparison, and waits for it while the node need not serve yet.</summary>
    /// <param name="isReceived">Whether this member has just received its store from another.</param>
    /// <exception cref="IOException">Another member has a different store at the same revision: one of the two stores is damaged.</exception>
    public async Task BeginAsync(bool isReceived, CancellationToken cancellation)
    {
        if (machine.Membership.Members.Count < 2)
        {
            return;
        }

        _hashes = check.HashStoresAsync(_stop.Token);
        if (isReceived)
        {
            return;
        }

        try
        {
            StoreHashes hashes = await _hashes.WaitAsync(MaxWait, time, cancellation);
            (HashKVResponse own, IReadOnlyDictionary<ulong, uint> others, _) = hashes;
            _hashes = null;
            if (await hashes.StopLoneDifferingAsync(keeper, headers.MemberId, cancellation) is not 0 and var lone && lone != headers.MemberId)
            {
                Differs(lone, own.HashRevision);
                return;
            }

            string differingMembers = string.Join(", ", others.Where(hash => hash.Value != own.Hash).Select(hash => hash.Key.ToString("x", CultureInfo.InvariantCulture)));
            if (differingMembers.Length > 0)
            {
                throw new IOException($"The store of this member at revision {own.HashRevision} differs from that of {differingMembers}: found data inconsistency with peers.");
            }
        }
        catch (TimeoutException)
        {
            ServesMeanwhile();
        }
        catch (EtcdException)
        {
            // FinishAsync logs the reason.
        }
        catch (OperationCanceledException)
        {
            await StopAsync();
            throw;
        }
    }

    /// <summary>
    /// Waits for the rest of the comparison while the node serves. Stops the node if its store differs from that of a quorum. Raises the CORRUPT alarm if another store
    /// differs, or if no quorum agrees. With --join, a lone differing member is replaced instead.
    /// </summary>
    public async Task FinishAsync()
    {
        if (_hashes is null)
        {
            return;
        }

        try
        {
            StoreHashes hashes = await _hashes;
            (HashKVResponse own, IReadOnlyDictionary<ulong, uint> others, _) = hashes;
            if (await hashes.StopLoneDifferingAsync(keeper, headers.MemberId, _stop.Token) is not 0 and var lone)
            {
                Differs(lone, own.HashRevision);
                return;
            }

            foreach (ulong member in DivergenceMonitor.FindDivergingMembers(machine, headers.MemberId, own.Hash, others))
            {
                if (member == headers.MemberId)
                {
                    failStop.Trip(new IOException($"The store of this member differs from that of a quorum at revision {own.HashRevision}: found data inconsistency with peers."));
                    return;
                }

                Differs(member, own.HashRevision);
                await RaiseAlarmAsync(member);
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The node stops.
        }
        catch (EtcdException error)
        {
            NotCompared(error.Message);
        }
    }

    private async Task RaiseAlarmAsync(ulong member)
    {
        try
        {
            await DivergenceMonitor.RaiseAlarmAsync(proposer, member, _stop.Token);
        }
        catch (EtcdException error)
        {
            AlarmNotRaised(member, error.Message);
        }
    }

    /// <summary>Ends the comparison, which reads the store. Call it before the store is closed.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await ((Task?)_hashes ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose() => _stop.Dispose();

    [LoggerMessage(Level = LogLevel.Critical, Message = "The store of member {MemberId:x} differs from that of a quorum at revision {Revision} (0: no quorum agrees)")]
    private partial void Differs(ulong memberId, long revision);

    [LoggerMessage(Level = LogLevel.Error, Message = "The CORRUPT alarm for member {MemberId:x} could not be raised: {Reason}")]
    private partial void AlarmNotRaised(ulong memberId, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The members' stores could not be compared after the start: {Reason}")]
    private partial void NotCompared(string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "This member serves clients while its large store is compared with those of the other members")]
    private partial void ServesMeanwhile();
}
