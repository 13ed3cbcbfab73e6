using WebEtcd.Shared.Findings;

namespace WebEtcd.Shared.Tests.Findings;

/// <summary>An endpoint is written as "member leader term members". A member is its name, with "=" and its process if that is heard.</summary>
public sealed class EndpointCheckTests
{
    [Theory]
    [InlineData(CheckResult.Good, "n1 n1 2 n1=a,n2=b,n3=c", "n2 n1 2 n1=a,n2=b,n3=c")]
    [InlineData(CheckResult.Good, "n1 n1 2 n1=a", "n1 n1 2 n1=a")]
    [InlineData(CheckResult.Good, "n1 n2 2 n1=a,n2=b,n3", "n3 n2 2 n1,n2=b,n3=c")]

    // Founded alone with the same flags, or copied.
    [InlineData(CheckResult.Bad, "n1 n1 2 n1=a", "n2 n2 3 n2=b", "n3 n3 4 n3=c")]
    [InlineData(CheckResult.Bad, "n1 n1 2 n1=a", "n1 n1 2 n1=b")]
    [InlineData(CheckResult.Bad, "n1 n1 2 n1=a,n2=b,n3=c", "n2 n1 2 n1=x,n2=y,n3=z")]
    [InlineData(CheckResult.Bad, "n1 n1 2 n1=a,n2=b,n3=c", "n2 - 2 n1,n2=y,n3")]

    // Forced beside a quorum.
    [InlineData(CheckResult.Bad, "n1 n1 3 n1=a", "n2 n2 4 n1,n2=b,n3=c")]

    // Cut off, in an election, or behind.
    [InlineData(CheckResult.Unknown, "n1 n1 2 n1=a,n2=b,n3", "n3 - 2 n1,n2,n3=c")]
    [InlineData(CheckResult.Unknown, "n1 n1 2 n1=a,n2=b,n3=c", "n2 n2 3 n1=a,n2=b,n3=c")]
    [InlineData(CheckResult.Unknown, "n1 n1 2 n1=a,n2=b,n3=c,n4=d", "n2 n1 2 n1=a,n2=b,n3=c")]

    // Earlier releases.
    [InlineData(CheckResult.Unknown, "n1 n1 2 n1,n2,n3", "n2 n1 2 n1,n2,n3")]
    [InlineData(CheckResult.Unknown, "n1 n1 2 n1=a,n2,n3", "n2 n1 2 n1,n2,n3")]
    [InlineData(CheckResult.Unknown, "n1 n2 2 n1=a,n2,n3", "n3 n2 2 n1,n2,n3=c")]
    [InlineData(CheckResult.Unknown, "n1 n1 2 n1", "n1 n1 2 n1")]
    [InlineData(CheckResult.Bad, "n1 n1 2 n1", "n2 n2 3 n2")]
    [InlineData(CheckResult.Bad, "n1 n1 2 n1,n2,n3", "n2 n2 2 n1,n2,n3")]
    public void Only_common_processes_prove_one_cluster(CheckResult expected, params string[] endpoints) =>
        Assert.Equal(expected, EndpointCheck.Of([.. endpoints.Select(Parse)], silent: []).Result);

    [Fact]
    public void Other_cluster_ids_are_named()
    {
        EndpointReport one = new("a:1", "c1", "n1", Leader: null, Term: 0, Members: []);
        Check check = EndpointCheck.Of([one, one with { Address = "b:1", ClusterId = "c2" }], silent: []);
        Assert.Equal("The endpoints belong to different clusters (c1: a:1; c2: b:1).", check.Sentence);
    }

    [Fact]
    public void An_endpoint_that_does_not_answer_is_not_vouched_for() =>
        Assert.Equal(CheckResult.Unknown, EndpointCheck.Of([Parse("n1 n1 2 n1=a", 0)], silent: ["b:1"]).Result);

    private static EndpointReport Parse(string endpoint, int place)
    {
        string[] words = endpoint.Split(' ');
        IEnumerable<ReportedMember> members = words[3].Split(',').Select(member => member.Split('='))
            .Select(parts => new ReportedMember(parts[0], parts[0], parts.ElementAtOrDefault(1)));
        return new EndpointReport($"host{place}", "c1", words[0], words[1] == "-" ? null : words[1], long.Parse(words[2]), [.. members]);
    }
}
