using Google.Protobuf;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The lives of <see cref="WayBackDrillTests"/>. Each begins with empty volumes and an empty bucket.</summary>
internal sealed class WayBackEpisodes
{
    private const string BesideBackups = "backups of an earlier cluster";
    private const int NoticeSeconds = (int)(DrillChecks.NoticeUs / WorldSettings.Second);

    private readonly DrillWorld _world;
    private readonly RestoreTool _tool;
    private readonly DrillChecks _checks;
    private readonly DrillSteps _steps;

    public WayBackEpisodes(DrillWorld world)
    {
        _world = world;
        _tool = new RestoreTool(world);
        _checks = new DrillChecks(world, _tool);
        _steps = new DrillSteps(world, _checks);
    }

    private int IntervalSeconds => (int)_world.Backups.Interval.TotalSeconds;

    private Dictionary<Pod, string> Refusals => _world.Refusals!;

    /// <summary>The continuous backup is turned off. The cluster is lost twice, and has only full backups after its first restore too.</summary>
    public void AbandonChain()
    {
        Found();
        _steps.Wait(10, 30);
        _steps.Terminate(_world.Production);
        _world.Backups = _world.Backups with { IsContinuous = false };
        for (int disaster = 0; disaster < 2; disaster++)
        {
            _checks.AreWritesPaused = false;
            _steps.Heal();
            _steps.Wait(5, 30);
            _checks.AreWritesPaused = true;
            _steps.Wait((2 * IntervalSeconds) + 5);
            LoseAllVolumes();
            CheckEntrances();
            RestoreAll();
        }

        _steps.Heal();
    }

    /// <summary>A founder is late, one loses its disk, and then all do, while one cannot read the bucket.</summary>
    public void LoseStaticFounders()
    {
        Pod[] pods = _steps.Shuffled();
        _steps.Stop(pods[0]);
        _steps.Wait(60, 150);
        _steps.Start(pods[0]);
        Found();
        _steps.Wait(NoticeSeconds);

        _checks.ExpectsSeveralClusters = true;
        _steps.Empty(pods[1]);
        Require(_steps.WaitUntil(() => pods[1].Volume.ClusterId != 0, seconds: 20), "a lost disk among running members does not get its steps");
        Require(Refusals.Count == 0, "a founder of a running cluster is refused");

        LoseAllVolumes();
        _world.CutFromBucket = pods[2];
        _steps.Start(pods);
        _steps.Wait(60, 90);
        Require(pods[2].Host.Life is not null, "a founder that cannot read the bucket does not start");
        Require(
            pods[..2].All(pod => pod.Volume.ClusterId == 0 && Refusals[pod].Contains(BesideBackups, StringComparison.Ordinal)),
            "an empty cluster is founded beside its backups");

        _world.Bucket.MoveAway(_ => true);
        _checks.Choose(new HashSet<string>());
        Found();
    }

    /// <summary>All disks are set back. The bucket is down until the cluster has overtaken its lost writes, and has compacted them.</summary>
    public void SetBackAndCompact()
    {
        Found();
        _steps.Wait(5, 15);
        _steps.Terminate(_world.Production);
        Volume[] snapshots =
            [.. _world.Production.Select(pod => new Volume(pod) { Disk = VolumeContent.CopyOf(pod.Host.Disk), ClusterId = pod.Volume.ClusterId })];
        HashSet<string> early = [.. _checks.Owed];
        _steps.Heal();
        _steps.Wait(10, 20);
        _steps.Stop(_world.Production);
        string[] lost = [.. _tool.FindBest(_checks.Owed).Keys.Except(early)];
        Require(lost.Length > 0, "no write is lost");

        _checks.Choose(early);
        _checks.ExpectsSeveralClusters = true;
        _checks.AreWritesPaused = true;
        _world.Bucket.IsDown = true;
        Array.ForEach(snapshots, snapshot => _world.Mount(snapshot.Pod, snapshot, keepsOld: false));
        _steps.Heal();
        CompactAwayTimes(_checks.HighestRevision);
        _world.Bucket.IsDown = false;
        _steps.Wait(NoticeSeconds + (2 * IntervalSeconds));

        int deletions = _world.Bucket.Deletions;
        string[] before = [.. _tool.List().Backups];
        _steps.Wait((_world.Backups.KeepCount + 1) * IntervalSeconds);
        Require(_world.Bucket.Deletions > deletions && before.Except(_tool.List().Backups).Any(), "no backup is pruned any more");
        Require(lost.All(_tool.FindBest(lost).Keys.Contains), "a backup with writes that the cluster lacks is deleted");
        _checks.RequireFinding(PlaceFindings.LaterTitle, "after a set-back", _world.Production);
    }

    /// <summary>A founder has acknowledged a write, and loses its log and its store's files, usually before its first checkpoint.</summary>
    public void LoseYoungLog()
    {
        Found();
        _steps.WaitUntil(() => _checks.Owed.Count > 0, seconds: 10);
        _steps.Stop(_world.Production);
        Pod pod = _steps.Shuffled()[0];
        SimulatedDisk disk = pod.Host.Disk;

        // A start checks the files that its checkpoint names before it reads the log.
        bool hasStoredRecords = disk.Named("tables-").Length > 0 && disk.Named("rev.log.").Length > 0;
        _world.Checks.Count(hasStoredRecords ? "logs lost after a checkpoint" : "logs lost before a checkpoint");
        Array.ForEach([.. disk.Named("raft.wal."), .. disk.Named("rev.log.")], file => disk.Put(file, null));
        _steps.Start(pod);
        _steps.Wait(40);

        string cause = hasStoredRecords ? "a file of the revision store is missing" : "Acknowledged writes may be missing";
        Require(pod.Host.Life is null && Refusals.GetValueOrDefault(pod, "").Contains(cause, StringComparison.Ordinal), "a member starts without its log");
    }

    /// <summary>One file is restored twice, and the first restored cluster leaves no note.</summary>
    public void RestoreOneMemberTwice()
    {
        Found();
        _steps.Wait(10, 30);
        _steps.Stop(_world.Production);
        RestoreCall call = _tool.FindBest(_checks.Owed).Call!;
        Pod pod = _world.TestCopy;
        _world.CutFromBucket = pod;
        long seen = _checks.HighestRevision;
        for (int restore = 0; restore < 2; restore++)
        {
            RestoredVolume restored = _tool.Restore(pod, call)!;
            Require(restored.StartRevision > seen, "revisions are given out again");
            _world.Mount(pod, restored.Volume, keepsOld: false);
            _steps.Start(pod);
            Require(_steps.WaitUntil(() => pod.Host.Life?.State.Kv.CurrentRevision > restored.StartRevision + 3, seconds: 60), "no write is taken");
            seen = pod.Host.Life!.State.Kv.CurrentRevision;
            _steps.Delete(pod);
        }
    }

    private static void Require(bool holds, string violation)
    {
        if (!holds)
        {
            DrillChecks.Fail(violation);
        }
    }

    private static void Post(MemberLife leader, InternalRaftRequest request) =>
        leader.Enter(() => leader.Runtime.Consensus.Inbox.Post(leader.Runtime.Consensus.Tracker.Register(request, CancellationToken.None)));

    private void Found()
    {
        new BackupEpisodes(_world, _checks, _steps, _tool).Adopt();
        _steps.Heal();
    }

    private void LoseAllVolumes()
    {
        _steps.Stop(_world.Production);
        _steps.Empty(_world.Production);
        _checks.OnDisaster();
    }

    /// <summary>Each entrance must name the state with all saved writes, or ask.</summary>
    private void CheckEntrances()
    {
        void Check(RestoreCall call, string entrance) =>
            Require(_tool.ReadKeys(call) is { } keys && _checks.Owed.All(keys.Contains), $"{entrance} does not give the newest state. {_tool.LastRefusal}");

        Check(RestoreCall.Latest, "'latest'");
        Check(_tool.ChooseFromFolder() ?? RestoreCall.Latest, "the restore of the folder");
        string listed = _tool.CheckAll(chain: "").Text.Split('\n')[0];
        Require(listed.StartsWith("--at latest: the full backup ", StringComparison.Ordinal), $"the list says: {listed}");
        Check(RestoreCall.Parse(listed.Split(' ')[5]), "the list");
        long[] revisions = [.. _tool.ReadCopies([]).Copies.Select(copy => copy.Summary.Revision)];
        Check(RestoreCall.Parse(CopyRules.Choose(_tool.ReadCopies(revisions).Copies).Newest.RestoreArguments), "doctor");

        _steps.Start(_world.Production);
        _steps.Wait(15);
        foreach (Pod pod in _world.Production)
        {
            string step = _world.RunsWithJoin ? ((ApplicantProcess)pod.Host.Applicant!).Reason!.NextStep : Refusals[pod];
            Require(step.Contains("webetcd snapshot restore /backups ", StringComparison.Ordinal), $"{pod.Name} prints no restore: {step}");
            bool namesLatest = step.Contains("--at latest", StringComparison.Ordinal);
            Check((namesLatest ? null : _tool.ChooseFromFolder()) ?? RestoreCall.Latest, "the refused start");
        }

        _steps.Stop(_world.Production);
    }

    private void RestoreAll()
    {
        RestoreCall call = RestoreCall.Latest;
        foreach (Pod pod in _steps.Shuffled())
        {
            RestoredVolume restored = _tool.Restore(pod, call)!;
            Require(restored.StartRevision >= _checks.HighestRevision, "revisions are given out again");
            _world.Mount(pod, restored.Volume, keepsOld: false);
            _checks.ClusterId = restored.Volume.ClusterId;
            _checks.Choose(restored.Keys, restored.StartRevision);
            call = restored.ForOthers;
        }
    }

    /// <summary>Times are deleted in blocks of thousands of revisions, and only those of replaced values. So one key gets a burst.</summary>
    private void CompactAwayTimes(long revision)
    {
        new Compactor(_world, _checks).Start();
        bool AreGone() => _world.Production.All(pod => pod.Host.Life is { State.Kv: var store }
            && store.CurrentRevision > revision && new HistoryTail(store).TimeMsOf(revision) == 0);
        for (int second = 0; !AreGone(); second++)
        {
            Require(second < 120, "the times of old revisions stay");
            _checks.AreWritesPaused = second < 10;
            for (int count = 0; count < 150 && _world.Leader is { } leader && leader.State.Kv.CurrentRevision < 4400; count++)
            {
                var request = new InternalRaftRequest { Put = new PutRequest { Key = ByteString.CopyFromUtf8("beat") } };
                EntryOrigin.ReserveTime(request);
                Post(leader, request);
            }

            // A compaction waits for the tables of a checkpoint, and a real member would request one.
            foreach (MemberLife life in _world.Production.Select(pod => pod.Host.Life).OfType<MemberLife>())
            {
                life.Enter(() => life.State.SerializeTables());
            }

            _steps.Wait(1);
        }
    }
}
