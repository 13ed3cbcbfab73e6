using WebEtcd.Logic.Runs;
using WebEtcd.Node.Tests.Rest;
using static WebEtcd.Logic.Runs.RunRequest;
using static WebEtcd.Node.Tests.Runs.RunEntrance;

namespace WebEtcd.Node.Tests.Runs;

public enum RunEntrance
{
    Route,
    Page,
}

/// <summary>The columns of the table. Each describes the first of two keys that a request would change.</summary>
public enum RunRule
{
    /// <summary>It is a held lock.</summary>
    Lock,

    /// <summary>It has another lease.</summary>
    Lease,

    /// <summary>It is JSON, and its new value is not.</summary>
    Invalid,

    /// <summary>Only one of the two new values fits into the folder's size limit.</summary>
    FullFolder,

    /// <summary>Another client changes it between the plan and the write.</summary>
    Verdict,
}

/// <summary>Every rule of bulk operations, for every kind of request, at every entrance.</summary>
public sealed class RunRuleTests(SyncHost host) : IClassFixture<SyncHost>
{
    private const string Spared = "old+lease";
    private const string Full = "folder_full";
    private const string Partial = "other partial";

    private static readonly string[] NotOffered = [];

    private static readonly Dictionary<(string Kind, RunEntrance Entrance), string[]> Table = new()
    {
        [(nameof(Delete), Route)] = NotOffered,
        [(nameof(Delete), Page)] = ["gone", "gone", "gone", "gone", Partial],
        [(nameof(Copy), Route)] = NotOffered,
        [(nameof(Copy), Page)] = [Spared, "new", "old marked", Full, Partial],
        [(nameof(Promote), Route)] = NotOffered,
        [(nameof(Promote), Page)] = [Spared, "new+lease", "new marked", Full, Partial],
        [(nameof(Import), Route)] = [Spared, "new+lease", "becomes_invalid", Full, Partial],
        [(nameof(Import), Page)] = [Spared, "new+lease", "old marked", Full, Partial],
        [(nameof(CompareFile), Route)] = NotOffered,
        [(nameof(CompareFile), Page)] = [Spared, "new+lease", "new marked", Full, Partial],
        [(nameof(Prune), Route)] = ["has_lease", "has_lease", "becomes_invalid", Full, Partial],
        [(nameof(Prune), Page)] = NotOffered,
        [(nameof(Replace), Route)] = [Spared, "new+lease", "becomes_invalid", Full, Partial],
        [(nameof(Replace), Page)] = [Spared, "new+lease", "old marked", Full, Partial],
        [(nameof(RestoreHistory), Route)] = [Spared, Spared, "new marked", Full, Partial],
        [(nameof(RestoreHistory), Page)] = [Spared, Spared, "new marked", Full, Partial],
        [(nameof(RestoreBackup), Route)] = [Spared, Spared, "new marked", Full, Partial],
        [(nameof(RestoreBackup), Page)] = [Spared, Spared, "new marked", Full, Partial],
        [(nameof(UndoRevision), Route)] = NotOffered,
        [(nameof(UndoRevision), Page)] = [Spared, "new", "new marked", Full, Partial],
        [(nameof(UndoRun), Route)] = [Spared, "new", "new marked", Full, Partial],
        [(nameof(UndoRun), Page)] = [Spared, "new", "new marked", Full, Partial],
        [(nameof(Finish), Route)] = [Spared, "new", "new marked", Full, Partial],
        [(nameof(Finish), Page)] = [Spared, "new", "new marked", Full, Partial],
    };

    public static TheoryData<string, RunEntrance> Rows => [.. Table.Where(static row => row.Value != NotOffered).Select(static row => row.Key)];

    [Fact]
    public void Every_cell_has_an_expectation()
    {
        Type[] kinds = [.. typeof(RunRequest).Assembly.GetTypes().Where(static type => type.IsSubclassOf(typeof(RunRequest)))];
        Assert.Equal(
            kinds.SelectMany(static kind => Enum.GetValues<RunEntrance>().Select(entrance => (kind.Name, entrance))).Order(), Table.Keys.Order());
        Assert.All(Table.Values.Where(static row => row != NotOffered), static row => Assert.Equal(Enum.GetValues<RunRule>().Length, row.Length));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Rows))]
    public async Task Each_rule_holds(string kind, RunEntrance entrance)
    {
        List<string> observed = [];
        foreach (RunRule rule in Enum.GetValues<RunRule>())
        {
            observed.Add(await new RuleScene(host, rule).ObserveAsync(kind, entrance));
        }

        Assert.Equal(string.Join(" | ", Table[(kind, entrance)]), string.Join(" | ", observed));
    }
}
