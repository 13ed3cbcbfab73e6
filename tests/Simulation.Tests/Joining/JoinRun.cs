using WebEtcd.Node.Joining;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>
/// Runs one seed. Pods start in any order while faults occur and the size changes. Then all faults end, and within a time limit the declared
/// pods must be the voters of one cluster, each with every write that the cluster has acknowledged.
/// </summary>
internal sealed class JoinRun
{
    private const long PatienceUs = 240 * WorldSettings.Second;

    /// <summary>Long enough for empty pods to meet the members, or to found a cluster.</summary>
    private const long StageUs = 20 * WorldSettings.Second;

    private readonly StatefulSet _set;

    private JoinRun(int seed, JoinScenario scenario, JoinPlant plant)
    {
        World = new JoinWorld(seed, scenario, plant, moreFlags: []);
        Writer = new KeyWriter(World);
        _set = new StatefulSet(World);
    }

    public JoinWorld World { get; }

    public KeyWriter Writer { get; }

    /// <exception cref="JoinFailure">A rule was violated.</exception>
    public static JoinRun Run(int seed, JoinPlant? plant = null)
    {
        var run = new JoinRun(seed, JoinScenario.Draw(seed), plant ?? new JoinPlant());
        run.World.RunSeed(seed, nameof(JoinTests), run.Run);
        return run;
    }

    /// <param name="prepare">Adds other parts to the world before it runs.</param>
    /// <exception cref="JoinFailure">A rule was violated.</exception>
    public static JoinRun Run(int seed, JoinScenario scenario, Action<JoinWorld> prepare)
    {
        var run = new JoinRun(seed, scenario, new JoinPlant());
        prepare(run.World);
        run.World.RunSeed(seed, nameof(JoinTests), run.Run);
        return run;
    }

    /// <summary>The first pods lose their volumes, and with them the quorum. The operator lowers the size to empty pods, and later raises it again.</summary>
    /// <exception cref="JoinFailure">A rule was violated.</exception>
    public static JoinRun RunWithLoweredSize(int seed, JoinPlant? plant = null)
    {
        JoinScenario scenario = JoinScenario.Draw(seed) with { FirstSize = 3 + (seed % 3), Changes = [], DnsLossPercent = 0 };
        var run = new JoinRun(seed, scenario, plant ?? new JoinPlant());
        run.World.RunSeed(seed, nameof(JoinTests), run.LowerSizeWithoutQuorum);
        return run;
    }

    /// <summary>A pod replaces its member. Before it has received anything, all voters lose their volumes.</summary>
    /// <exception cref="JoinFailure">A rule was violated.</exception>
    public static JoinRun RunWithBlankLearner(int seed)
    {
        var run = new JoinRun(seed, JoinScenario.Draw(seed) with { FirstSize = 3, Changes = [], DnsLossPercent = 0 }, new JoinPlant());
        run.World.RunSeed(seed, nameof(JoinTests), run.LoseVotersOfBlankLearner);
        return run;
    }

    /// <summary>
    /// Most pods first run alone, as after an installation, and clients may write to one of them. Then each gets the settings of the
    /// cluster. No volume is lost, since the only copy of a write may be on it.
    /// </summary>
    /// <exception cref="JoinFailure">A rule was violated.</exception>
    public static JoinRun RunFromLoneNodes(int seed, JoinPlant? plant = null)
    {
        JoinScenario scenario = JoinScenario.Draw(seed) with
        {
            FirstSize = 2 + (seed % 4),
            Changes = [],
            ChangesAddresses = false,
            WipeWeight = 0,
            OldVolumeWeight = 0,
            AddsForeignLearner = false,
        };
        var run = new JoinRun(seed, scenario, plant ?? new JoinPlant());
        run.World.RunSeed(seed, nameof(JoinTests), () => run.ConfigureLoneNodes(hasClients: seed % 3 != 0));
        return run;
    }

    private void ConfigureLoneNodes(bool hasClients)
    {
        Scheduler scheduler = World.Scheduler;
        Pod[] pods = [.. World.Pods.Take(World.Scenario.FirstSize)];
        Pod first = scheduler.OneOf(pods);
        Writer.IsKnown = pod => !pod.Volume.IsLone || (hasClients && pod == first);
        foreach (Pod pod in pods.Where(pod => pod == first || scheduler.Chance(75)))
        {
            pod.RunsAlone = true;
            scheduler.At(scheduler.Random.NextInt64(World.Scenario.FaultsUs / 4, World.Scenario.FaultsUs), () => Configure(pod));
        }

        Run();
    }

    /// <summary>After an orderly stop the writes of a node are in its checkpoint, and after a crash in its log.</summary>
    private void Configure(Pod pod)
    {
        pod.RunsAlone = false;
        if (World.Scheduler.Chance(50))
        {
            World.Stop(pod.Host);
        }

        World.Crash(pod.Host, World.Scheduler.OneOf([CrashStyle.LoseAll, CrashStyle.Shuffle, CrashStyle.KeepAll]));
    }

    private void Run()
    {
        var nemesis = new JoinNemesis(World);
        _set.Start();
        Writer.Start();
        nemesis.Start();
        if (World.Scenario.AddsForeignLearner)
        {
            new ForeignLearner(World).Start();
        }

        World.RunFor(World.Scenario.FaultsUs);
        nemesis.End();
        new Operator(World, Writer).Start();
        Recover();
        if (nemesis.TryReturnReplacedVolume())
        {
            Recover();
        }
    }

    private void LowerSizeWithoutQuorum()
    {
        Scheduler scheduler = World.Scheduler;
        int size = World.Scenario.FirstSize;
        _set.Start();
        Writer.Start();
        new JoinNemesis(World).End();
        Recover();

        int lost = scheduler.Random.Next((size + 1) / 2, size);
        foreach (Pod pod in World.Pods.Take(lost))
        {
            World.Mount(pod, new Volume(pod), keepsOld: false);
            pod.DownUntilUs = scheduler.NowUs + scheduler.Random.NextInt64(StageUs / 2);
        }

        World.RunFor(StageUs);
        Resize(scheduler.Random.Next(1, lost + 1));
        World.Crash(World.Pods[0].Host, scheduler.OneOf([CrashStyle.LoseAll, CrashStyle.Shuffle]));
        World.RunFor(StageUs);
        if (World.Pods[0].Host.Applicant is ApplicantProcess { Reason: { } reason } && reason.Equals(JoinReasons.LoweredSize(size, World.DeclaredSize)))
        {
            World.Checks.Count("lower sizes refused");
        }

        Resize(size);
        new Operator(World, Writer).Start();
        Recover();
    }

    private void LoseVotersOfBlankLearner()
    {
        _set.Start();
        Writer.Start();
        new JoinNemesis(World).End();
        Recover();

        Pod learner = World.Pods[1];
        World.Mount(learner, new Volume(learner), keepsOld: false);
        for (long endUs = World.Scheduler.NowUs + PatienceUs; learner.Host.Life is null && World.Scheduler.NowUs < endUs;)
        {
            World.RunFor(WorldSettings.Second / 10_000);
        }

        foreach (Pod voter in World.Pods.Where(pod => pod.Exists && pod != learner))
        {
            World.Mount(voter, new Volume(voter), keepsOld: false);
        }

        // The empty pods must not found a cluster while the learner is a member of the old one.
        World.RunFor(StageUs);
        new Operator(World, Writer).Start();
        Recover();
    }

    private void Resize(int size)
    {
        _set.Declare(new SizeChange(size, KeepsPods: false));
        while (!_set.IsDone)
        {
            World.RunFor(WorldSettings.Second);
        }

        World.RunFor(StageUs);
    }

    private void Recover()
    {
        long calmUs = World.Scheduler.NowUs;
        while (!(Writer.LastSentUs > calmUs && HasDeclaredVoters()))
        {
            if (World.Scheduler.NowUs > calmUs + PatienceUs)
            {
                throw new InvalidOperationException($"after all faults the cluster does not reach its size: {DescribeMembers()}");
            }

            World.RunFor(WorldSettings.Second / 4);
        }

        foreach (Pod pod in World.Pods.Where(pod => pod.Exists))
        {
            if (Writer.FindMissingKey(pod.Host.Life!) is { } key)
            {
                throw new InvalidOperationException($"an acknowledged write is lost: {pod.Name} lacks {key}");
            }
        }
    }

    /// <summary>True when the declared pods are the only voters, and all have applied what their leader has committed.</summary>
    private bool HasDeclaredVoters()
    {
        if (!_set.IsDone || World.Leader is not { } leader || leader.Raft.IsConfChangePending)
        {
            return false;
        }

        IEnumerable<MemberRecord> members = leader.State.Membership.Members.Where(member => World.Checks.VolumeOf(member.Id) is not null);
        return members.Count() == World.DeclaredSize && World.Pods.Take(World.DeclaredSize).All(pod =>
            pod.Host.Life is { } life && leader.Conf.Voters.Contains(life.MemberId) && life.State.AppliedIndex == leader.Runtime.Consensus.Log.LastIndex);
    }

    private string DescribeMembers() => string.Join(", ", (World.Foremost?.State.Membership.Members ?? []).Select(
        member => $"{member.Name} {member.Id:x} at {member.PeerUrls[0]}{(member.IsLearner ? " (learner)" : "")}"));
}

/// <summary>A seed has violated a rule. The message says which one, and how to run the seed again.</summary>
internal sealed class JoinFailure(int seed, string test, JoinWorld world, Exception reason) : Exception(
    $"seed {seed}: {reason.Message}\n"
    + $"again with: WEBETCD_SIM_SEEDS={seed}-{seed} WEBETCD_SIM_TRACE=1 dotnet test tests/Simulation.Tests --filter FullyQualifiedName~{test}\n"
    + $"scenario: {world.Scenario}\n{string.Join('\n', world.Pods.Where(pod => pod.Host.Lives > 0))}",
    reason)
{
    /// <summary>The last events before the failure.</summary>
    public string Trace { get; } = world.Trace.Text();

    public string Violation { get; } = reason.Message;
}
