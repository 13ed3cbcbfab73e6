namespace WebEtcd.Raft;

/// <summary>The election timer, in ticks (rules 8, 12, 13 and 36). A leader uses it for the period of rule 14.</summary>
internal sealed class ElectionClock(RaftConfig config)
{
    /// <summary>The time that a granted pre-vote leaves its candidate for the real campaign.</summary>
    private const int HeadStartTicks = 3;

    private bool _suspectsLeader;
    private int _delayTicks;

    /// <summary>The silence would not do: without pre-vote, each failed campaign of another member restarts it.</summary>
    private int _remainingDelayTicks;

    public int Silence { get; private set; }

    public int Timeout { get; private set; } = Draw(config);

    public bool HasRunOut => Silence >= Timeout;

    /// <summary>Whether a known leader counts as alive (rule 3). A leader always trusts itself.</summary>
    public bool TrustsLeader => !_suspectsLeader && Silence < config.ElectionTicks;

    public bool IsCampaignDelayed => _remainingDelayTicks > 0;

    public void Tick()
    {
        Silence++;
        _remainingDelayTicks = Math.Max(0, _remainingDelayTicks - 1);
    }

    public void DelayCampaigns(int ticks) => _delayTicks = _remainingDelayTicks = ticks;

    public void RestartCampaignDelay() => _remainingDelayTicks = _delayTicks;

    public void Restart() => Silence = 0;

    public void OnNewRole()
    {
        Restart();
        Timeout = Draw(config);
        _suspectsLeader = false;
    }

    public void OnLeaderHeard()
    {
        RestartWithFullTimeout();
        _suspectsLeader = false;
    }

    /// <summary>Also replaces a timeout that a suspicion has shortened.</summary>
    public void RestartWithFullTimeout()
    {
        Restart();
        Timeout = _suspectsLeader ? Draw(config) : Timeout;
    }

    public void OnPreVoteGranted() =>
        Timeout = Math.Clamp(Silence + HeadStartTicks, Timeout, (2 * config.ElectionTicks) + 1);

    public void SuspectLeader()
    {
        if (!_suspectsLeader)
        {
            _suspectsLeader = true;
            Timeout = Math.Min(Timeout, Silence + (2 * config.HeartbeatTicks));
        }
    }

    private static int Draw(RaftConfig config) => config.ElectionTicks + config.Random.Next(config.ElectionTicks);
}
