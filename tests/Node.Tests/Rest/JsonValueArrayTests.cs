using WebEtcd.Node.Api.Rest.Keys;

namespace WebEtcd.Node.Tests.Rest;

public sealed class JsonValueArrayTests(SyncHost host) : IClassFixture<SyncHost>
{
    private const string List = "GET keys//app/?prefix&jsonValues";

    [Fact]
    public async Task The_objects_and_arrays_are_one_array_and_other_values_are_counted()
    {
        long revision = await host.ResetAsync(
            """/app/a={"targets":["a:80"]}""", "/app/b=up", "/app/c=80", "/app/d={},{}", "/app/e=", "/app/f={/**/}", "/app/g/h=\uFEFF[1]", "/apple={}");
        await host.SendBytesAsync("PUT keys//app/i", [.. "[\""u8, 0xE4, .. "\"]"u8]);

        SyncAnswer answer = await host.SendAsync(List);

        Assert.Equal("""[{"targets":["a:80"]},[1]]""" + "\n", answer.Text);
        Assert.Equal(("6", "application/json"), (answer.Headers["Etcd-Other-Values"], answer.Headers["Content-Type"]));
        Assert.Equal($"{revision + 1}", answer.Headers["Etcd-Revision"]);
        Assert.Equal("[]\n", (await host.SendAsync("GET keys//none/?prefix&jsonValues")).Text);
    }

    [Theory]
    [InlineData("limit=5")]
    [InlineData("delimiter=/")]
    [InlineData("keysOnly")]
    [InlineData("cursor=a")]
    public async Task It_has_no_pages(string parameter) => Assert.Equal("400 bad_parameter", (await host.SendAsync($"{List}&{parameter}")).Error);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_folder_is_returned_whole_or_refused()
    {
        await host.ResetAsync([.. Enumerable.Range(0, JsonValueArray.MaxKeys).Select(static i => $"/app/{i}={{}}")]);
        Assert.Equal(JsonValueArray.MaxKeys, (await host.SendAsync(List)).Json.GetArrayLength());

        await host.PutAsync("/app/more={}");
        Assert.Equal("429 too_much", (await host.SendAsync(List)).Error);
    }
}
