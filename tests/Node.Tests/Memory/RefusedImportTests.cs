using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Tests.Memory;

public sealed class RefusedImportTests
{
    [Theory]
    [InlineData(0, 429, "too_much")]
    [InlineData(32, 503, "unavailable")]
    public void An_import_that_has_written_keys_is_not_answered_as_without_effect(int writtenKeys, int status, string code)
    {
        Problem problem = RunProblems.OfFailure(EtcdErrors.TooManyRequests, writtenKeys, "import");
        Assert.Equal(new Problem(status, code, $"The import ended after {writtenKeys} keys. too many requests"), problem);
    }
}
