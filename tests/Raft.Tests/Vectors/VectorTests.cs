using System.Text.RegularExpressions;
using WebEtcd.Testing;

namespace WebEtcd.Raft.Tests;

/// <summary>Runs the vectors of etcd-io/raft. The output must be the same, except for log lines and the term of a forwarded proposal.</summary>
[Trait(Needs.Trait, Needs.Vectors)]
public sealed partial class VectorTests
{
    public static TheoryData<string> InteractionFiles => VectorFolder.Files("testdata");

    public static TheoryData<string> QuorumFiles => VectorFolder.Files("quorum/testdata");

    public static TheoryData<string> ConfChangeFiles => VectorFolder.Files("confchange/testdata");

    [Theory]
    [MemberData(nameof(InteractionFiles))]
    public void Members_interact_as_in_the_script(string file) =>
        VectorFolder.Read(file).Run(new InteractionScript().Handle, text => ProposalTerm().Replace(WithoutLog(text), "0"));

    [Theory]
    [MemberData(nameof(QuorumFiles))]
    public void Quorums_decide_as_in_the_vector(string file) => VectorFolder.Read(file).Run(QuorumVector.Handle, text => text.TrimEnd('\n'));

    [Theory]
    [MemberData(nameof(ConfChangeFiles))]
    public void Configurations_change_as_in_the_vector(string file) =>
        VectorFolder.Read(file).Run(new ConfChangeVector().Handle, text => text.TrimEnd('\n'));

    /// <summary>Removes etcd's log lines from the expected output; a command without other output prints "ok".</summary>
    private static string WithoutLog(string text)
    {
        IEnumerable<string> lines = text.Split('\n').Where(line => !LogLine().IsMatch(line));
        string rest = string.Join('\n', lines).TrimEnd('\n');
        return rest.Length == 0 ? "ok" : rest;
    }

    [GeneratedRegex("^ *(INFO|DEBUG|WARN|ERROR) ")]
    private static partial Regex LogLine();

    /// <summary>A forwarded proposal carries its term here, and none in etcd-io/raft (decision 11).</summary>
    [GeneratedRegex("(?<= MsgProp Term:)[0-9]+")]
    private static partial Regex ProposalTerm();
}
