using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Bench;

/// <summary>Rows of the comparison that prepare their server work from the start of the process on.</summary>
public sealed class RowTests
{
    /// <summary>The published file, or else the server that was built together with the tests.</summary>
    public static string Server { get; } = ServerProgram.PublishedFile ?? Path.Combine(AppContext.BaseDirectory, "webetcd.dll");

    [Theory]
    [InlineData("tls-put-3n-256")]
    [InlineData("range-3n-follower-256")]
    [InlineData("cost-scattered-list")]
    [InlineData("call-connection")]
    [InlineData("call-sorted-range")]
    [InlineData("call-lease-keys")]
    [InlineData("call-hash")]
    [InlineData("login-16")]
    [InlineData("watch-prefix-100")]
    public async Task A_row_is_measured_without_failed_requests(string id)
    {
        using var directory = new TestDirectory();
        var options = CompareOptions.Parse(new Flags(["--etcd", Server, "--webetcd", Server, "--rows", id, "--seconds", "0.5", "--warmup", "0"]));
        Sample sample = await Assert.Single(Rows.Chosen(options)).Measure(new Measurement(options.WebEtcd, directory["data"], options));
        Assert.Equal(0, sample.Errors);
        Assert.True(sample.Value > 0);
    }

    /// <summary>A busy machine cannot make a read faster than the round trip.</summary>
    [Theory]
    [InlineData("distant-leader-1")]
    [InlineData("distant-follower-overlapping")]
    public async Task A_read_of_distant_members_takes_at_least_their_round_trip(string id)
    {
        using var directory = new TestDirectory();
        var options = CompareOptions.Parse(new Flags(["--etcd", Server, "--webetcd", Server, "--rows", id, "--seconds", "1", "--warmup", "0"]));
        Sample sample = await Assert.Single(Rows.Chosen(options)).Measure(new Measurement(options.WebEtcd, directory["data"], options));
        Assert.Equal(0, sample.Errors);
        Assert.True(sample.Value >= 99, $"{sample.Value} ms");
    }

    [Fact]
    public async Task The_error_names_a_server_that_does_not_start_and_its_last_output()
    {
        using var directory = new TestDirectory();
        var noServer = new ServerCommand("none", typeof(ServerCommand).Assembly.Location);
        IOException failure = await Assert.ThrowsAsync<IOException>(() => ServerGroup.StartAsync(noServer, directory["data"], 1));
        Assert.Contains("ended with code 2", failure.Message, StringComparison.Ordinal);
    }
}
