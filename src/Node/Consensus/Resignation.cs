using WebEtcd.Node.Options;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Makes a leader step down without a transfer, which would wait behind its entries. It has the longest log and would win
/// the next election, so it lets the other voters campaign first while its resignation counts. Raft thread only.
/// </summary>
internal sealed class Resignation(ConsensusState state, IPeerTransport peers, MonotonicClock clock, RaftOptions options)
{
    /// <summary>How long a resignation counts. It outlasts the interval of lease checkpoints, so leases still expire.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(10);

    /// <summary>Election timeouts without a leader before this member campaigns. The others then have time for two attempts.</summary>
    private const int FirstDelayTimeouts = 5;

    /// <summary>The same for later elections. If the successor resigns too, this member must come before it.</summary>
    private const int LaterDelayTimeouts = 3;

    private long _resignedAtMs;
    private int _delayTimeouts;
    private volatile bool _isRepeated;

    /// <summary>Whether the last resignation came within the period of an earlier one. Any thread may read it.</summary>
    public bool IsRepeated => _isRepeated;

    /// <summary>Any thread may read it.</summary>
    public TimeSpan ElectionTimeout => TimeSpan.FromMilliseconds(options.ElectionTimeoutMs);

    /// <summary>Call only on a leader that is not the sole voter.</summary>
    public void Resign(RaftNode node, TimeSpan commitDelay)
    {
        _isRepeated = state.Resignation is not null;
        _resignedAtMs = clock.NowMs;
        state.Resignation = new ResignationView { Term = node.HardState.Term, Delay = commitDelay };
        node.Resign();
        DelayCampaigns(node, FirstDelayTimeouts);

        // Each append that still arrived would restart the election timer of its follower.
        peers.DiscardUnsent("this member has resigned as leader");
    }

    public void OnTick(RaftNode node)
    {
        if (state.Resignation is not { } last)
        {
            return;
        }

        var age = TimeSpan.FromMilliseconds(clock.NowMs - _resignedAtMs);
        state.Resignation = age < Period ? last with { Age = age } : null;
        if (age >= Period)
        {
            DelayCampaigns(node, timeouts: 0);
        }
        else if (_delayTimeouts == FirstDelayTimeouts && node.SoftState.Leader != 0)
        {
            DelayCampaigns(node, LaterDelayTimeouts);
        }
    }

    private void DelayCampaigns(RaftNode node, int timeouts)
    {
        _delayTimeouts = timeouts;
        node.DelayCampaigns(timeouts * (options.ElectionTimeoutMs / options.HeartbeatIntervalMs));
    }
}
