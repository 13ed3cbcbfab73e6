using Microsoft.AspNetCore.Http;
using WebEtcd.Dashboard.Security;

namespace WebEtcd.Dashboard.Tests.Security;

public sealed class AntiforgeryCookieTests
{
    [Theory]
    [InlineData("GET", "a=1")]
    [InlineData("HEAD", "a=1")]
    [InlineData("POST", "a=1; webetcd-antiforgery=old")]
    public void A_request_for_a_page_loses_only_that_cookie(string method, string kept)
    {
        DefaultHttpContext http = new() { Request = { Method = method, Headers = { Cookie = "a=1; webetcd-antiforgery=old" } } };
        AntiforgeryCookie.Drop(http.Request);
        Assert.Equal(kept, http.Request.Headers.Cookie);
    }
}
