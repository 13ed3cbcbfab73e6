namespace WebEtcd.Raft;

/// <summary>The election timer, in ticks (rules 8, 12 and 13). A leader uses it for the period of rule 14.</summary>
internal sealed class ElectionClock(RaftConfig config)
{
    /// <summary>The time that a granted pre-vote leaves its candidate for the real campaign.</summary>
    private const int HeadStartTicks = 3;

    private bool _suspectsLeader;

    public int Silence { get; private set; }

    public int Timeout { get; private set; } = Draw(config);

    public bool HasRunOut => Silence >= Timeout;

    /// <summary>Whether a known leader counts as alive (rule 3). A leader always trusts itself.</summary>
    public bool TrustsLeader => !_suspectsLeader && Silence < config.ElectionTicks;

    public void Tick() => Silence++;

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
