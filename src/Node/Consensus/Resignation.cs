using WebEtcd.Node.Options;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Makes a leader step down without a transfer, which would wait behind its entries, and lets the other voters campaign
/// first afterwards. To Raft, this is only an uneven clock and lost messages. Raft thread only.
/// </summary>
internal sealed class Resignation(ConsensusState state, IPeerTransport peers, MonotonicClock clock, RaftOptions options)
{
    /// <summary>How long a resignation counts. It outlasts the interval of lease checkpoints, so leases still expire.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(10);

    /// <summary>Election timeouts without a leader before this member campaigns. The others then have time for two attempts.</summary>
    private const int PostponedTimeouts = 5;

    private long _resignedAtMs;

    /// <summary>Raft's own timer would not do: without pre-vote, each failed campaign of another member restarts it.</summary>
    private int _leaderlessTicks;

    /// <summary>Any thread may read it.</summary>
    public TimeSpan ElectionTimeout => TimeSpan.FromMilliseconds(options.ElectionTimeoutMs);

    private int ElectionTicks => options.ElectionTimeoutMs / options.HeartbeatIntervalMs;

    /// <summary>Call only on a leader that is not the sole voter.</summary>
    public void Resign(RaftNode node, TimeSpan commitDelay)
    {
        _resignedAtMs = clock.NowMs;
        _leaderlessTicks = 0;
        state.Resignation = new ResignationView { Term = node.HardState.Term, Delay = commitDelay };

        // No response arrives between these ticks, so the second quorum check fails at the latest.
        for (int i = 0; i < 2 * ElectionTicks && node.SoftState.Role == RaftRole.Leader; i++)
        {
            node.Tick();
        }

        // Each append that still arrived would restart the election timer of its follower.
        peers.DiscardUnsent("this member has resigned as leader");
    }

    /// <summary>
    /// Ticks the node, unless that would start a campaign too early. A member that has resigned has the longest log, and
    /// would win. It still votes, and campaigns in the end, because the others may be unable to elect a leader.
    /// </summary>
    public void Tick(RaftNode node)
    {
        if (state.Resignation is { } last)
        {
            var age = TimeSpan.FromMilliseconds(clock.NowMs - _resignedAtMs);
            state.Resignation = age < Period ? last with { Age = age } : null;
            RaftStatus status = node.Status();
            _leaderlessTicks = status is { SoftState.Leader: not 0, SilentTicks: 0 } ? 0 : _leaderlessTicks + 1;
            if (IsCampaignDue(status) && _leaderlessTicks < PostponedTimeouts * ElectionTicks)
            {
                return;
            }
        }

        node.Tick();
    }

    private static bool IsCampaignDue(RaftStatus status) =>
        status.ElectionTimeoutTicks > 0 && status.SilentTicks + 1 >= status.ElectionTimeoutTicks;
}
