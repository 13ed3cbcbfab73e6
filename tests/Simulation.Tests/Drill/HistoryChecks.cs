using Google.Protobuf;
using WebEtcd.Node.Damage;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>
/// Judges members whose history is not part of their leader's. Such a member answers no linearizable read if the logs show the difference, or if it
/// has stopped before. If only the stores show the difference, it stops soon. The cluster then has a finding, and with a quorum the alarm.
/// </summary>
internal sealed class HistoryChecks(DrillWorld world)
{
    /// <summary>A comparison waits for a member that is behind, and may be repeated once.</summary>
    private const long NoticeUs = 20 * WorldSettings.Second;

    private readonly HashSet<Volume> _stopped = [];
    private readonly Dictionary<(string Violation, MemberLife Life), long> _sinceUs = [];

    /// <summary>A read makes a member ask its leader. So without reads, the members must find the difference by themselves.</summary>
    public bool SendsReads { get; set; }

    public void Start() => world.Scheduler.Every(WorldSettings.Second, Step);

    /// <summary>The operator has chosen the history on this volume.</summary>
    public void OnChosen(Volume volume) => _stopped.Remove(volume);

    private static bool HasStopped(MemberLife life) => life.Runtime.Consensus.Divergence.IsDeclared;

    private static bool DoLogsDiffer(MemberLife follower, MemberLife leader)
    {
        EntryStore log = leader.Runtime.Consensus.Log;
        ulong index = follower.State.AppliedIndex;
        return index > log.LastIndex || (log.FindTerm(index) is { } term && term != follower.State.AppliedTerm);
    }

    private bool Step()
    {
        foreach (Pod pod in world.Production)
        {
            if (pod.Host.Life is not { } life)
            {
                continue;
            }

            if (HasStopped(life) && _stopped.Add(pod.Volume))
            {
                world.Checks.Count("members stopped with another history");
                world.Trace.Add("has another history", pod.Host.Id, text: life.Runtime.Consensus.Divergence.Reason);
                world.Plant.OnDiverged(world, pod);
            }
        }

        foreach (Pod pod in world.Production.Where(pod => pod.Host.Life is not null))
        {
            CheckThatItEnds(pod.Host.Life!);
        }

        if (SendsReads && world.Scheduler.OneOf(world.Production) is { Host.Life: { } reader } chosen)
        {
            reader.Enter(() => reader.Threads.Run(() => ReadAsync(reader, hasStoppedBefore: _stopped.Contains(chosen.Volume))));
        }

        return true;
    }

    private void CheckThatItEnds(MemberLife life)
    {
        bool isForeign = LeaderOf(life) is { } leader && leader != life && !KeyWriter.KeysOf(life).IsSubsetOf(KeyWriter.KeysOf(leader));
        Limit("a member with another history than its leader's goes on serving", life, isForeign);
        Limit("a member has stopped without a finding", life, HasStopped(life) && life.Services.Reports.Describe() is null);

        bool lacksAlarm = HasStopped(life)
            && world.Leader is { } other
            && !world.Network.IsCut(life.Member.Id, other.Member.Id)
            && other.State.Membership.Find(life.MemberId) is not null
            && !DivergenceReports.HasAlarm(other.State, life.MemberId);
        Limit("a member has stopped, and the cluster raises no alarm", life, lacksAlarm);
    }

    /// <summary>Fails if a state lasts too long.</summary>
    private void Limit(string violation, MemberLife life, bool holds)
    {
        long nowUs = world.Scheduler.NowUs;
        if (!holds)
        {
            _sinceUs.Remove((violation, life));
        }
        else if (!_sinceUs.TryAdd((violation, life), nowUs) && nowUs - _sinceUs[(violation, life)] > NoticeUs)
        {
            DrillChecks.Fail($"{violation}: host {life.Member.Id}");
        }
    }

    private MemberLife? LeaderOf(MemberLife life) => world.Production.Select(pod => pod.Host.Life).FirstOrDefault(other =>
        other is { IsLeader: true } && other.MemberId == life.Raft.SoftState.Leader && other.Raft.HardState.Term == life.Raft.HardState.Term);

    private async void ReadAsync(MemberLife life, bool hasStoppedBefore)
    {
        var all = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0), KeysOnly = true };
        RangeResponse answer;
        try
        {
            answer = await life.Services.Keys.RangeAsync(all, CallContext.None);
        }
        catch (EtcdException)
        {
            world.Checks.Count("reads refused");
            return;
        }

        world.Checks.Count("reads answered");
        if (hasStoppedBefore)
        {
            DrillChecks.Fail($"a read is answered by a member that has found its history to be another: host {life.Member.Id}");
        }

        if (LeaderOf(life) is { } leader && answer.Kvs.Select(pair => pair.Key.ToStringUtf8()).Except(KeyWriter.KeysOf(leader)).Any())
        {
            if (DoLogsDiffer(life, leader))
            {
                DrillChecks.Fail($"a read is answered from a log that contradicts the leader's: host {life.Member.Id}");
            }

            world.Checks.Count("reads of another history before the stores were compared");
        }
    }
}
