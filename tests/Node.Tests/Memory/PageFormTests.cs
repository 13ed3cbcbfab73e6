using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Api;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>The forms of the dashboard need no login, so they are counted before they are read.</summary>
public sealed class PageFormTests
{
    [Theory]
    [InlineData("/ui/login", 1_000_000, true, false, 200, true)]
    [InlineData("/ui/login", 5_000_000, true, false, 400, false)]
    [InlineData("/ui/move", 3_000_000, true, true, 429, false)]
    [InlineData("/ui/move", PageForms.MaxBytes + 1, true, false, 413, false)]
    [InlineData("/ui/move", PageForms.MaxBytes + 1, false, false, 413, false)]
    [InlineData("/hubs/cluster", 1_000_000, true, false, 200, false)]
    public async Task A_form_is_counted_or_refused(string path, int bytes, bool hasLength, bool isPoolFull, int status, bool isCounted)
    {
        MemoryBudget budget = new(Ceilings.HeapOf(Ceilings.MinLimitBytes));
        budget.Clients.Take(isPoolFull ? budget.Clients.LimitBytes : 0);
        ClientMemory memory = new(budget, TimeProvider.System);
        byte[] body = [.. "a="u8, .. Enumerable.Repeat((byte)'x', bytes - 2)];
        DefaultHttpContext http = new()
        {
            Request = { Method = "POST", Path = path, ContentType = "application/x-www-form-urlencoded", Body = new MemoryStream(body) },
            RequestServices = new ServiceCollection().AddSingleton(memory).BuildServiceProvider(),
        };
        http.Request.ContentLength = hasLength ? bytes : null;
        bool wasCounted = false;

        await PageForms.AdmitAsync(http, async request =>
        {
            Assert.Equal(bytes - 2, (await request.Request.ReadFormAsync())["a"].ToString().Length);
            wasCounted = budget.Requests.UsedBytes == bytes && memory.Objects.UsedBytes == 3L * bytes;
        });

        Assert.Equal((status, isCounted, 0), (http.Response.StatusCode, wasCounted, memory.Objects.UsedBytes));
    }
}
