using System.Reflection;
using System.Text.RegularExpressions;
using WebEtcd.Testing;

namespace WebEtcd.Raft.Tests;

public sealed class SpecificationTests
{
    private static readonly Type[] Types = typeof(SpecificationTests).Assembly.GetTypes();

    [Fact]
    public void Each_rule_has_a_test_and_each_test_names_an_existing_rule()
    {
        string page = File.ReadAllText(Path.Combine(SolutionFolder.Path, "docs", "raft.md"));
        string[] rules = [.. Regex.Matches(page, @"(?m)^\*\*(\d+)\. ").Select(match => match.Groups[1].Value)];
        string[] tested =
        [
            .. from type in Types
               where !type.IsAbstract
               from method in type.GetMethods()
               where method.GetCustomAttribute<FactAttribute>() is { Skip: null }
               from trait in method.GetCustomAttributes<TraitAttribute>()
               where trait.Name == "Rule"
               select trait.Value,
        ];

        Assert.Empty(rules.Except(tested));
        Assert.Empty(tested.Except(rules));
    }

    /// <summary>xUnit silently skips an abstract class without subclasses.</summary>
    [Fact]
    public void Each_class_with_nodes_runs_with_and_without_pre_vote() =>
        Assert.All(Types.Where(type => type.BaseType == typeof(RaftTest)), tests =>
        {
            IEnumerable<RaftTest> runs =
                Types.Where(type => type.BaseType == tests).Select(Activator.CreateInstance).Cast<RaftTest>();
            Assert.Equal([false, true], runs.Select(run => run.PreVote).Order());
        });

    [Fact]
    public void There_are_70_short_logs() => Assert.Equal(70, ShortLog.All.Length);
}
