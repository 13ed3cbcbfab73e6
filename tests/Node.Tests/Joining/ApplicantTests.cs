using System.Net;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Startup;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Node.Tests.Joining;

/// <summary>Processes n1, n2 and so on at 10.0.0.1, 10.0.0.2 and so on, which find each other by the name <c>all</c>.</summary>
public sealed class ApplicantTests : IJoinNetwork, IDisposable
{
    private const int Rounds = 8;
    private const string Token = "token";

    private static readonly Storage.StorageOptions s_options = new() { DataDirectory = "/data", WalSegmentBytes = 1 << 20 };
    private readonly Dictionary<int, Process> _processes = [];
    private readonly Dictionary<int, JoinStanding> _members = [];
    private readonly Random _random = new(1);
    private int[] _inDns = [1, 2, 3];

    [Fact]
    public void A_survivor_with_a_lowered_size_still_stands_for_its_voters()
    {
        var note = new JoinNote();
        MemberRow[] rows = [new() { Id = 1 }, new() { Id = 2 }, new() { Id = 3 }, new() { Id = 4, IsLearner = true }];
        FoundingRules.RememberMembers(note, [new JoinStanding { Size = 1, Members = { rows } }]);
        Assert.Equal(3, note.Size);
    }

    [Theory]
    [InlineData(0ul)]
    [InlineData(7ul)]
    public void An_empty_process_applies_to_neither_of_two_nodes_that_ran_alone_with_equal_ids(ulong leaderOfSecond)
    {
        var own = new JoinStanding { Name = "n3", DirectoryId = 3 };
        var first = new JoinStanding { Name = "n1", DirectoryId = 1, ClusterId = 5, MemberId = 7, LeaderId = 7 };
        var second = new JoinStanding(first) { Name = "n2", DirectoryId = 2, LeaderId = leaderOfSecond };

        (ulong clusterId, JoinReason reason) = ApplicantRules.Apply(own, [first, second]);

        Assert.Equal(0ul, clusterId);
        Assert.Contains("n1, n2 have the same member ID", reason.Cause, StringComparison.Ordinal);

        // One member answers at each of its addresses.
        Assert.Equal(5ul, ApplicantRules.Apply(own, [first, first]).ClusterId);
    }

    [Fact]
    public async Task Three_empty_processes_found_one_cluster_also_under_two_spellings_of_a_url()
    {
        StartThree(Settings(2) with { JoinUrls = [new Uri("http://all:2380"), new Uri("http://10.0.0.1:2380")] });

        await StepAsync(Rounds);

        Assert.Single(_processes.Values.Select(process => process.Started!.Identity.ClusterId).Distinct());
        Assert.All(_processes.Values, process => Assert.Equal(3, process.Started!.Founders.Count));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("stale address", "No answer from http://all:2380 (10.0.0.9")]
    [InlineData("fourth process", "leads to 4")]
    [InlineData("other size", "--cluster-size")]
    [InlineData("other token", "a different --initial-cluster-token")]
    [InlineData("same name", "Two processes have the name n1")]
    [InlineData("same url", "is not the process that answers")]
    public async Task No_cluster_is_founded_without_agreement(string fault, string cause)
    {
        _inDns = fault switch { "stale address" => [1, 2, 3, 9], "fourth process" => [1, 2, 3, 4], _ => _inDns };
        StartThree(fault switch
        {
            "other size" => Settings(2) with { Size = 2 },
            "other token" => Settings(2) with { Token = "other" },
            "same name" => Settings(2) with { Name = "n1" },
            "same url" => Settings(2) with { PeerUrls = Settings(1).PeerUrls },
            _ => Settings(2),
        });
        if (fault == "fourth process")
        {
            Start(4);
        }

        await StepAsync(Rounds);

        Assert.All(_processes.Values, process => Assert.Null(process.Started));
        Assert.Contains(cause, _processes[1].Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://n1:2380", " The host name may still resolve to an old address.")]
    [InlineData("http://10.0.0.1:2380", "")]
    public void Silence_at_a_peer_url_is_not_taken_for_another_process(string url, string hint)
    {
        var process = new JoinStanding { Name = "n1", PeerUrls = { url } };
        var survey = new JoinSurvey([new UrlAnswers(new Uri(url), [], "no answer in time")]);
        Assert.Equal($"n1 does not answer at its peer URL, {url}.{hint}", JoinReasons.NotAtOwnUrl(process, survey).Cause);
    }

    [Fact]
    public async Task All_founders_name_the_one_with_a_typo()
    {
        StartThree(Settings(2) with { JoinUrls = [new Uri("http://all:2380"), new Uri("http://10.0.0.9:2380")] });

        await StepAsync(Rounds);

        Assert.All(_processes.Values, process => Assert.Contains("No answer from http://10.0.0.9:2380", process.Cause, StringComparison.Ordinal));
        Assert.StartsWith("It is waiting for n2", _processes[1].Cause, StringComparison.Ordinal);
        Assert.StartsWith("It is waiting for n2", _processes[3].Cause, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Founding_survives_a_restart_or_a_wipe_after_every_step()
    {
        const int Steps = 12;
        for (int trial = 0; trial < Steps * 6; trial++)
        {
            (int steps, int victim, bool isWiped) = (trial / 6, (trial % 3) + 1, trial % 6 >= 3);
            Dispose();
            StartThree(Settings(2));
            for (int step = 0; step < steps; step++)
            {
                await _processes[(step % 3) + 1].StepAsync();
            }

            _processes[victim].Storage.Dispose();
            Start(victim, disk: isWiped ? null : _processes[victim].Disk.Restart(trial));
            await StepAsync(Rounds);

            // A wiped founder waits until the others, as a running cluster, replace it.
            ulong[] clusterIds = [.. _processes.Values.Select(process => process.Started?.Identity.ClusterId).OfType<ulong>()];
            Assert.True(clusterIds.Distinct().Count() == 1 && clusterIds.Length >= (isWiped ? 2 : 3), $"trial {trial}: {string.Join(' ', clusterIds)}");
        }
    }

    [Fact]
    public async Task Empty_processes_wait_for_a_member_with_data_even_when_dns_drops_it()
    {
        _members[1] = Member(1, leaderId: 0, 1, 2, 3);
        Start(2, Settings(2) with { Size = 2 });
        Start(3, Settings(3) with { Size = 2 });
        await StepAsync(Rounds);
        Assert.Contains("with data on n1, but has no quorum", _processes[2].Cause, StringComparison.Ordinal);

        _members.Clear();
        _inDns = [2, 3];
        await StepAsync(Rounds);

        Assert.Contains("No answer from http://10.0.0.1:2380", _processes[2].Cause, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(3, new[] { 1, 2, 4 }, "This data directory is refused")]
    [InlineData(3, new[] { 1, 2, 3 }, "The cluster has 3 members")]
    [InlineData(3, new[] { 1, 2 }, "last vacancy")]
    [InlineData(5, new[] { 1, 2, 3 }, null)]
    public async Task A_removed_member_sets_its_data_aside_only_if_it_was_not_replaced_and_has_room(int size, int[] members, string? cause)
    {
        _members[1] = Member(1, leaderId: 1, members);
        _members[1].IsCallerRemoved = true;
        var disk = new SimulatedDisk();
        using (NodeStorage storage = Open(disk))
        {
            storage.Bootstrap(new NodeIdentity(_members[1].ClusterId, 44));
        }

        Start(4, Settings(4) with { Size = size }, disk);
        await StepAsync(2);

        Assert.Equal(cause is null, _processes[4].Outcome is JoinOutcome.SetAside);
        Assert.Contains(cause ?? "", _processes[4].Cause, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_empty_process_that_has_met_a_member_founds_no_cluster_with_a_lower_size()
    {
        _members[3] = Member(3, leaderId: 0, 1, 2, 3);
        Start(1);
        await StepAsync(2);
        Process first = _processes[1];
        first.Storage.Dispose();
        _members.Clear();
        _inDns = [1];

        Start(1, Settings(1) with { Size = 1 }, first.Disk);
        await StepAsync(Rounds);
        Assert.Contains("Lowering the size to 1", _processes[1].Cause, StringComparison.Ordinal);

        _processes[1].Storage.Dispose();
        Start(1, Settings(1) with { Size = 1 });
        await StepAsync(Rounds);
        Assert.NotNull(_processes[1].Started);
    }

    public void Dispose()
    {
        foreach (Process process in _processes.Values)
        {
            process.Storage.Dispose();
        }

        _processes.Clear();
    }

    Task<IReadOnlyList<IPAddress>> IJoinNetwork.ResolveAsync(Uri url, CancellationToken cancellation) => Task.FromResult<IReadOnlyList<IPAddress>>(
        url.Host == "all" ? [.. _inDns.Select(number => IPAddress.Parse($"10.0.0.{number}"))] : [IPAddress.Parse(url.Host)]);

    Task<JoinStanding> IJoinNetwork.AskAsync(Uri url, IPAddress address, JoinStanding own, CancellationToken cancellation)
    {
        int number = address.GetAddressBytes()[3];
        JoinStanding? answer = _processes.GetValueOrDefault(number)?.Applicant.Answer(own) ?? _members.GetValueOrDefault(number);
        return Task.FromResult(answer ?? throw new EtcdException(StatusCode.Unavailable, "refused"));
    }

    private static JoinSettings Settings(int number) => new($"n{number}", [$"http://10.0.0.{number}:2380"], [new Uri("http://all:2380")], 3, Token);

    private static JoinStanding Member(int number, ulong leaderId, params int[] members)
    {
        JoinStanding standing = Settings(number).CreateStanding(JoinStanding.Types.Kind.Member, 99, 0xC1, (ulong)number);
        standing.LeaderId = leaderId;
        standing.Members.AddRange(members.Select(other => new MemberRow { Id = (ulong)other, Name = $"n{other}", PeerUrls = { Settings(other).PeerUrls } }));
        return standing;
    }

    private static NodeStorage Open(SimulatedDisk disk) =>
        NodeStorage.Open(s_options, disk, TimeProvider.System, new DeferredStorageObserver(new NodeMeters()));

    private void StartThree(JoinSettings second)
    {
        Start(1);
        Start(2, second);
        Start(3);
    }

    private void Start(int number, JoinSettings? settings = null, SimulatedDisk? disk = null)
    {
        disk ??= new SimulatedDisk();
        NodeStorage storage = Open(disk);
        _processes[number] = new Process(disk, storage, new Applicant(settings ?? Settings(number), storage, this, TimeProvider.System, _random));
    }

    private async Task StepAsync(int rounds)
    {
        foreach (Process process in Enumerable.Repeat(_processes.Values, rounds).SelectMany(round => round))
        {
            await process.StepAsync();
        }
    }

    private sealed record Process(SimulatedDisk Disk, NodeStorage Storage, Applicant Applicant)
    {
        public JoinOutcome? Outcome { get; private set; }

        public ClusterStart? Started => (Outcome as JoinOutcome.Start)?.ClusterStart;

        public string Cause => (Outcome as JoinOutcome.Wait)?.Reason.Cause ?? "";

        public async Task StepAsync() => Outcome = Outcome is JoinOutcome.Start ? Outcome : await Applicant.StepAsync(TestContext.Current.CancellationToken);
    }
}
