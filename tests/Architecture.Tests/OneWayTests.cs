using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace WebEtcd.Architecture.Tests;

/// <summary>The node does not go round the one place that decides a thing. The methods that its compiled code calls show it.</summary>
public sealed class OneWayTests
{
    [Fact]
    public void Members_are_asked_only_through_PeerQuestions()
    {
        string[] calls = CallsOfNode();
        Assert.Contains("WebEtcd.Peers.PeerQuestions.AskAsync", calls);
        IEnumerable<string> ofPeers = calls.Where(call => call.StartsWith("WebEtcd.Peers.", StringComparison.Ordinal));
        Assert.DoesNotContain(ofPeers, call => call.EndsWith(".CallAsync", StringComparison.Ordinal));
    }

    /// <summary>A process that is no member knows only URLs. One timeout then covers a name and all its addresses.</summary>
    [Fact]
    public void Only_the_start_and_the_joining_of_a_member_call_a_URL()
    {
        IEnumerable<string> callers = Repository.Files
            .Where(file => file.StartsWith("src/Node/", StringComparison.Ordinal) && file.EndsWith(".cs", StringComparison.Ordinal))
            .Where(file => CallsUrl(Repository.Text(file)));
        string[] allowed = ["Joining/JoinNetwork.cs", "Joining/MemberProbe.cs", "Joining/OwnUrlProbe.cs", "Startup/ClusterStart.cs"];
        Assert.Equal(allowed.Select(file => "src/Node/" + file), callers);

        static bool CallsUrl(string code) =>
            code.Contains(".CallUrlAsync", StringComparison.Ordinal) || code.Contains(".CallAddressAsync", StringComparison.Ordinal);
    }

    /// <summary>A plan that is made elsewhere would miss the rules of its kind.</summary>
    [Fact]
    public void Bulk_operations_are_planned_only_through_RunService()
    {
        string[] parts = ["RunPlanner", "BulkPlanner", "ReplacePlanner", "RestorePlanner", "UndoPlanner", "SyntaxMarks", "KeyRules"];
        Assert.All(parts, part => Assert.Contains(Repository.Files, file => IsOfRuns(file) && Repository.Text(file).Contains($" {part}(")));
        Assert.DoesNotContain(
            Repository.Files.Where(file => file.StartsWith("src/", StringComparison.Ordinal) && Path.GetExtension(file) is ".cs" or ".razor"),
            file => !IsOfRuns(file) && parts.Any(Repository.Text(file).Contains));

        static bool IsOfRuns(string file) => file.StartsWith("src/Logic/Runs/", StringComparison.Ordinal);
    }

    /// <summary>It matches loose arguments to parameters by their types at run time, so two numbers can change places unnoticed.</summary>
    [Fact]
    public void No_object_is_made_by_ActivatorUtilities() =>
        Assert.DoesNotContain(CallsOfNode(), call => call.Contains(".ActivatorUtilities.", StringComparison.Ordinal));

    private static string[] CallsOfNode()
    {
        using var file = new PEReader(File.OpenRead(Path.Combine(AppContext.BaseDirectory, "webetcd.dll")));
        return [.. PureCoreTests.Members(file.GetMetadataReader())];
    }
}
