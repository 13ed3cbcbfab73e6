using WebEtcd.Node.Backups;

namespace WebEtcd.Node.Tests.Backups;

public sealed class S3CallsTests
{
    [Fact]
    public async Task A_connection_that_times_out_is_an_ordinary_failure_without_a_pause()
    {
        S3Calls calls = new(new S3Address("bucket", "a.db"), new S3Settings(Endpoint: null, Region: null));

        // The library unwraps this exception from the cancellation that the runtime throws.
        IOException error = await Assert.ThrowsAsync<IOException>(
            () => calls.WaitAsync<int>(_ => throw new TimeoutException(), S3Deadlines.Headers, TestContext.Current.CancellationToken));
        Assert.Equal("s3://bucket/a.db: the store does not answer in time.", error.Message);
        Assert.Equal(S3Trouble.Lasting, S3Calls.TroubleOf(error));
    }
}
