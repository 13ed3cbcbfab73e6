using Google.Protobuf;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Storage;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>Knows which bits have flipped, and judges every replacement by that knowledge.</summary>
internal sealed class DamageOverseer(DrillWorld world)
{
    public const int PassSeconds = 30;
    public const string ReplacedBySnapshot = "damaged values that a snapshot has replaced";

    private readonly List<Harm> _harms = [];
    private readonly Dictionary<ulong, Volume> _volumes = [];
    private readonly HashSet<ulong> _repairedIds = [];
    private readonly HashSet<ulong> _removedIds = [];
    private readonly Dictionary<Volume, long> _stoppedUs = [];
    private readonly HashSet<ulong> _stoppedIds = [];

    /// <summary>The damaged members that were removed.</summary>
    public int Repairs => _repairedIds.Count(IsRemoved);

    public void Flip(Pod pod, string path, long bit, bool isCertain)
    {
        world.Trace.Add("has a flipped bit", pod.Host.Id, text: $"{path} at {bit / 8}");
        pod.Host.Disk.FlipBit(path, bit);
        _harms.Add(new Harm(pod.Volume, world.Scheduler.NowUs, path, bit / 8, pod.Host.Disk.Contents(path)[bit / 8], isCertain));
    }

    public bool IsHarmed(Pod pod) => _harms.Any(harm => harm.Volume == pod.Volume);

    public bool HasCertainDamage(Pod pod) => _harms.Any(harm => harm.Volume == pod.Volume && harm.IsCertain && IsThere(harm));

    /// <summary>Whether damage has stopped this member, and it runs again on the same data.</summary>
    public bool HasResumed(MemberLife life) => _stoppedIds.Contains(life.MemberId);

    public void OnStarted(Pod pod, MemberLife life)
    {
        _volumes[life.MemberId] = pod.Volume;
        if (_stoppedUs.Remove(pod.Volume, out long stoppedUs) && world.Scheduler.NowUs - stoppedUs < 10 * WorldSettings.Second)
        {
            // An exception would end with the part of the process that has started the node.
            world.Scheduler.After(1, () => DrillChecks.Fail($"a member votes and serves from damaged data: {pod.Name} runs again at once"));
        }
    }

    /// <summary>Returns false if damage cannot be the cause of the failure.</summary>
    public bool OnStopped(MemberLife life)
    {
        Volume volume = _volumes.GetValueOrDefault(life.MemberId) ?? world.Pods.First(pod => pod.Host == life.Member).Volume;
        bool isDamage = _harms.Any(harm => harm.Volume == volume) && StorageException.FindDamage(life.Failure) is not null;
        if (isDamage)
        {
            world.Checks.Count("members stopped by damage");
            _stoppedIds.Add(life.MemberId);

            // One of two voters cannot be replaced, so it runs again.
            if (life.Conf.Voters.Count > 2)
            {
                _stoppedUs[volume] = world.Scheduler.NowUs;
            }
        }

        return isDamage;
    }

    /// <summary>Reads all values as a client does. The read may fail, but must not be wrong.</summary>
    public void Read(Pod pod) => pod.Host.Life?.Enter(() =>
    {
        MemberLife life = pod.Host.Life!;
        var all = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        var reader = new StateReader(life.State, life.Runtime.FailStop, memory: null, life.Runtime.Clock.Time);
        if (reader.Range(all).Kvs.FirstOrDefault(pair => !KeyWriter.IsIntact(pair)) is { } wrong)
        {
            DrillChecks.Fail($"a wrong answer is given: {wrong} from {pod.Name}");
        }

        world.Checks.Count("reads of all values");
    });

    public void OnProposed(MemberLife leader, ConfChange change)
    {
        if (change is not { Type: ConfChangeType.RemoveNode, NodeId: var id } || _volumes.GetValueOrDefault(id) is not { IsMounted: true } volume)
        {
            return;
        }

        Harm[] harms = [.. _harms.Where(harm => harm.Volume == volume)];
        Require(harms.Length > 0, "a member without damage is removed");

        MemberLife[] others = [.. world.Production.Select(pod => pod.Host.Life).OfType<MemberLife>().Where(life => life.MemberId != id)];
        int sound = others.Count(life => leader.Conf.Voters.Contains(life.MemberId) && life.Runtime.State.Storage.Verifier.Damage is null);
        Require(sound > leader.Conf.Voters.Count / 2, "a member is removed without a quorum of sound members");

        Volume source = _volumes[leader.MemberId];
        bool isSourceDamaged = _harms.Any(harm => harm.Volume == source && harm.IsCertain && harm.AtUs <= harms[0].AtUs && IsThere(harm));
        Require(!isSourceDamaged, "a damaged leader removes a member");

        int votersBefore = leader.Conf.Voters.Count(voter => voter != id) + 1;
        Require(votersBefore == world.Production.Count, "two members are replaced at once");
        Require(Repairs < RepairRules.MaxRepairsPerDay, "a third member is replaced within a day");
        if (_repairedIds.Add(id))
        {
            world.Checks.Count("damaged members replaced");
        }
    }

    /// <summary>A member that is far behind gets the leader's newer store in place of its own, also if its own is damaged.</summary>
    public void OnSnapshotInstalled(MemberLife life)
    {
        foreach (Harm harm in HarmsToKeep(_volumes.GetValueOrDefault(life.MemberId)))
        {
            harm.IsReplaced = true;
            world.Checks.Count(ReplacedBySnapshot);
        }
    }

    public void OnSetAside(Volume volume)
    {
        Require(IsRemoved(volume.MemberId), "data is set aside before its member was removed");
        Require(HarmsToKeep(volume).All(IsThere), "a damaged copy is deleted or changed");
    }

    private static void Require(bool holds, string violation)
    {
        if (!holds)
        {
            DrillChecks.Fail(violation);
        }
    }

    private static bool IsThere(Harm harm) =>
        harm.Volume.Pod.Host.Disk is var disk
        && disk.Files().Contains(harm.Path)
        && disk.Contents(harm.Path).ElementAtOrDefault((int)harm.Offset) == harm.Byte;

    private IEnumerable<Harm> HarmsToKeep(Volume? volume) => _harms.Where(harm => harm.Volume == volume && harm.IsCertain && !harm.IsReplaced);

    /// <summary>All members that know of a removal may be down for a moment.</summary>
    private bool IsRemoved(ulong id)
    {
        if (world.Production.Any(pod => pod.Host.Life?.State.Membership.IsRemoved(id) == true))
        {
            _removedIds.Add(id);
        }

        return _removedIds.Contains(id);
    }

    /// <param name="IsCertain">Whether the bit belongs to a value of a checkpoint, so that every pass must find it.</param>
    private sealed record Harm(Volume Volume, long AtUs, string Path, long Offset, byte Byte, bool IsCertain)
    {
        public bool IsReplaced { get; set; }
    }
}
