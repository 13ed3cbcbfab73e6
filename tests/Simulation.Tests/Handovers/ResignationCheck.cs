using WebEtcd.Shared.Observation;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Handovers;

/// <summary>
/// The invariant of resignations, judged by the true state of the world. A leader resigns only if its appends have lately
/// waited in a backlog, and a quorum of the other voters has lately run. In ten minutes, only a minority of the voters
/// and one more resign, each of them at most twice, and no automatic handover picks such a process.
/// </summary>
internal sealed class ResignationCheck
{
    private const long PeriodUs = 598 * WorldSettings.Second;

    /// <summary>A repeated resignation, and the one beyond a minority, come at least this long after the first one.</summary>
    private const long PatienceUs = 30 * WorldSettings.Second;

    /// <summary>The time in which a backlog drains, or a view reports a lost link.</summary>
    private const long LatelyUs = 10 * WorldSettings.Second;

    private readonly SimulatedWorld _world;
    private readonly Dictionary<MemberLife, Record> _records = [];

    public ResignationCheck(SimulatedWorld world)
    {
        _world = world;
        world.Started += life => _records[life] = new Record();
        world.Scheduler.After(0, Look);
    }

    public List<string> Texts { get; } = [];

    private void Look()
    {
        MemberLife[] running = [.. _records.Keys.Where(life => !life.IsOver)];
        foreach (MemberLife life in running)
        {
            Record record = _records[life];
            MemberLife[] others = Array.FindAll(running, other => other != life && life.Conf.Voters.Contains(other.MemberId));
            if (others.Any(other => _world.Distances.BacklogUs(life.Member.Id, other.Member.Id) > 0))
            {
                record.BacklogUs = _world.Scheduler.NowUs;
            }

            if (others.Length > life.Conf.Voters.Count / 2)
            {
                record.OtherQuorumUs = _world.Scheduler.NowUs;
            }

            foreach (ClusterEvent item in life.Observation.Events.After(record.Sequence))
            {
                record.Sequence = item.Sequence;
                Judge(life, item, Array.FindAll(running, other => IsWithin(_records[other].ResignedUs, PeriodUs)));
            }
        }

        _world.Scheduler.After(WorldSettings.Second / 2, Look);
    }

    private void Judge(MemberLife life, ClusterEvent item, MemberLife[] resigned)
    {
        void Require(bool condition, string fault)
        {
            if (!condition)
            {
                throw new InvalidOperationException($"a leader must stay, because {fault}: {item.Text}");
            }
        }

        if (item.Kind is ClusterEventKind.SlowDiskHandover or ClusterEventKind.DistanceHandover)
        {
            Require(resigned.All(other => other.MemberId != item.OtherMemberId), "the successor has resigned");
        }
        else if (item.Kind == ClusterEventKind.Resigned)
        {
            Record record = _records[life];
            Require(IsWithin(record.BacklogUs, LatelyUs), "its links are good");
            Require(IsWithin(record.OtherQuorumUs, LatelyUs), "the others are no quorum");
            bool isRepeated = resigned.Contains(life);
            int others = resigned.Length - (isRepeated ? 1 : 0);
            Require(2 * others < life.Conf.Voters.Count, "the budget is spent");
            Require(!isRepeated || (!record.WasRepeated && !IsWithin(record.ResignedUs, PatienceUs)), "the budget is spent");
            bool isBeyondMinority = 2 * (others + 1) >= life.Conf.Voters.Count;
            Require(!isBeyondMinority || !resigned.All(other => IsWithin(_records[other].ResignedUs, PatienceUs)), "the budget is spent");
            record.ResignedUs = _world.Scheduler.NowUs;
            record.WasRepeated = isRepeated;
            Texts.Add(item.Text);
        }
    }

    private bool IsWithin(long? atUs, long periodUs) => _world.Scheduler.NowUs - atUs < periodUs;

    private sealed class Record
    {
        public long Sequence { get; set; }

        public long? BacklogUs { get; set; }

        public long? OtherQuorumUs { get; set; }

        public long? ResignedUs { get; set; }

        public bool WasRepeated { get; set; }
    }
}
