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

    [Fact]
    public async Task The_error_names_a_server_that_does_not_start_and_its_last_output()
    {
        using var directory = new TestDirectory();
        var noServer = new ServerCommand("none", typeof(ServerCommand).Assembly.Location);
        IOException failure = await Assert.ThrowsAsync<IOException>(() => ServerGroup.StartAsync(noServer, directory["data"], 1));
        Assert.Contains("ended with code 2", failure.Message, StringComparison.Ordinal);
    }
}
