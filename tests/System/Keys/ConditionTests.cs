using System.Text.Json;

namespace WebEtcd.SystemTests.Keys;

/// <summary>Conditional writes.</summary>
public sealed class ConditionTests(KeysNode node) : IClassFixture<KeysNode>
{
    [Fact]
    public async Task A_key_is_created_once()
    {
        KeysAnswer[] answers = await Task.WhenAll(Enumerable.Range(0, 8).Select(i => node.Client.PutAsync("/keys/once", $"{i}", ("If-None-Match", "*"))));
        Assert.Single(answers, answer => answer.Status == 201);
        Assert.Equal(7, answers.Count(answer => answer.Problem == "changed"));
        Assert.Equal("1", (await node.Client.GetAsync("/keys/once")).Headers["Etcd-Version"]);
    }

    [Fact]
    public async Task A_change_cannot_overwrite_an_unseen_one()
    {
        const int Writers = 6;
        const int Steps = 10;
        (await node.Client.PutAsync("/keys/counter", "0")).Ok();
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(async _ =>
        {
            for (int done = 0; done < Steps;)
            {
                KeysAnswer seen = (await node.Client.GetAsync("/keys/counter")).Ok();
                KeysAnswer written = await node.Client.PutAsync("/keys/counter", $"{int.Parse(seen.Text) + 1}", ("If-Match", seen.Headers["ETag"]));
                Assert.Contains(written.Status, (int[])[200, 412]);
                done += written.Status == 200 ? 1 : 0;
            }
        }));
        Assert.Equal($"{Writers * Steps}", (await node.Client.GetAsync("/keys/counter")).Text);
    }

    [Theory]
    [InlineData("If-Match", "*", 200, 412)]
    [InlineData("If-Match", "ETAG", 200, 412)]
    [InlineData("If-Match", "W/ETAG", 200, 412)]
    [InlineData("If-Match", "\"1\"", 412, 412)]
    [InlineData("If-Match", "\"0\"", 412, 412)]
    [InlineData("If-Match", "\"other\"", 412, 412)]
    [InlineData("If-Match", "\"1\", \"2\"", 400, 400)]
    [InlineData("If-Match", "17", 400, 400)]
    [InlineData("If-None-Match", "*", 412, 201)]
    [InlineData("If-None-Match", "ETAG", 412, 200)]
    [InlineData("If-None-Match", "\"1\"", 200, 200)]
    public async Task Conditions_work_for_existing_and_missing_keys(string header, string tag, int existing, int missing)
    {
        string name = $"/keys/conditions/{Guid.NewGuid():N}";
        string etag = (await node.Client.PutAsync(name, "old")).Ok().Headers["ETag"];
        (string, string) condition = (header, tag.Replace("ETAG", etag, StringComparison.Ordinal));
        Assert.Equal(existing, (await node.Client.PutAsync(name, "new", condition)).Status);
        Assert.Equal(existing is 200 ? "new" : "old", (await node.Client.GetAsync(name)).Text);
        Assert.Equal(missing, (await node.Client.PutAsync(name + "/not", "new", condition)).Status);
    }

    [Theory]
    [InlineData("W/\"#\"")]
    [InlineData("\"#-gzip\"")]
    [InlineData("\"#-zstd\"")]
    [InlineData("W/\"#-br\"")]
    public async Task A_tag_that_a_compressing_proxy_has_changed_names_the_same_revision(string form)
    {
        string key = $"/keys?key=compressed/{Guid.NewGuid():N}";
        string TagOf(KeysAnswer answer) => form.Replace("#", answer.Ok().Headers["ETag"].Trim('"'), StringComparison.Ordinal);
        string first = TagOf(await node.Client.PutAsync(key, "1", ("If-None-Match", "*")));
        Assert.Equal(200, (await node.Client.GetAsync(key, ("If-Match", first))).Status);
        Assert.Equal(304, (await node.Client.GetAsync(key, ("If-None-Match", first))).Status);
        string second = TagOf(await node.Client.PutAsync(key, "2", ("If-Match", first)));
        Assert.Equal("changed", (await node.Client.PutAsync(key, "3", ("If-Match", first))).Problem);
        (await node.Client.SendAsync("DELETE", key, null, ("If-Match", second))).Ok();
    }

    [Fact]
    public async Task A_delete_can_depend_on_a_tag_too()
    {
        string old = (await node.Client.PutAsync("/keys/going", "1")).Ok().Headers["ETag"];
        string etag = (await node.Client.PutAsync("/keys/going", "2")).Ok().Headers["ETag"];
        Assert.Equal("changed", (await node.Client.SendAsync("DELETE", "/keys/going", null, ("If-Match", old))).Problem);
        Assert.Equal(1, (await node.Client.SendAsync("DELETE", "/keys/going", null, ("If-Match", etag))).Ok().Json.GetProperty("deleted").GetInt32());
        Assert.Equal("changed", (await node.Client.SendAsync("DELETE", "/keys/going", null, ("If-Match", etag))).Problem);
    }

    [Fact]
    public async Task An_unchanged_value_is_not_sent_again()
    {
        string etag = (await node.Client.PutAsync("/keys/known", "1")).Ok().Headers["ETag"];
        KeysAnswer same = await node.Client.GetAsync("/keys/known", ("If-None-Match", $"\"1\", W/{etag}"));
        Assert.Equal((304, "", etag), (same.Status, same.Text, same.Headers["ETag"]));
        Assert.Equal(304, (await node.Client.SendAsync("HEAD", "/keys/known", null, ("If-None-Match", etag))).Status);
        (await node.Client.PutAsync("/keys/known", "2")).Ok();
        Assert.Equal("2", (await node.Client.GetAsync("/keys/known", ("If-None-Match", etag))).Ok().Text);
        Assert.Equal(412, (await node.Client.GetAsync("/keys/known", ("If-Match", etag))).Status);
    }

    [Fact]
    public async Task A_transaction_is_written_as_text()
    {
        string revision = (await node.Client.PutAsync("/keys/txn/a", "one")).Ok().Headers["ETag"].Trim('"');
        string text = $$"""
            {
              "if": [
                { "key": "txn/a", "revision": {{revision}} }, { "key": "txn/a", "value": "one" }, { "key": "txn/a", "version": 0, "is": ">" },
                { "key": "txn/b", "exists": false }, { "key64": "dHhuL2E=", "value64": "b25l" }, { "key": "txn/a", "lease": "1", "is": "!=" }
              ],
              "then": [
                { "op": "put", "key": "txn/b", "value": "zwei ü" }, { "op": "put", "key": "txn/c", "value64": "/w==" },
                { "op": "get", "key": "txn/", "prefix": true, "limit": 2 }, { "op": "delete", "key": "txn/a" }
              ],
              "else": [{ "op": "get", "key": "txn/a" }]
            }
            """;
        JsonElement done = (await node.Client.TxnAsync(text)).Ok().Json;
        Assert.True(done.GetProperty("succeeded").GetBoolean());
        JsonElement[] results = [.. done.GetProperty("results").EnumerateArray()];
        Assert.Equal(["put", "put", "get", "delete"], results.Select(result => result.GetProperty("op").GetString()));
        Assert.Equal((3, 2), (results[2].GetProperty("count").GetInt32(), results[2].GetProperty("keys").GetArrayLength()));
        Assert.Equal("zwei ü", results[2].GetProperty("keys")[1].GetProperty("value").GetString());
        Assert.Equal([0xff], (await node.Client.GetAsync("/keys/txn/c")).Body);

        JsonElement refused = (await node.Client.TxnAsync(text)).Ok().Json;
        Assert.False(refused.GetProperty("succeeded").GetBoolean());
        Assert.Equal(0, refused.GetProperty("results")[0].GetProperty("count").GetInt32());
    }

    [Theory]
    [InlineData("", "body")]
    [InlineData("null", "body")]
    [InlineData("""{"than":[]}""", "than")]
    [InlineData("""{"then":[{"op":"put","key":"a","valu":"1"}]}""", "then[0].valu")]
    [InlineData("""{"then":[{"op":"put","key":"a"}]}""", "then[0] must have value")]
    [InlineData("""{"then":[{"op":"get","key":"a"},{"op":"move","key":"a"}]}""", "then[1] has no 'op'")]
    [InlineData("""{"then":[{"op":"get","key":"a","value":"b"}]}""", "then[0] has a member")]
    [InlineData("""{"then":[{"op":"get","key":"a","key64":"YQ=="}]}""", "then[0] must have key")]
    [InlineData("""{"then":[{"op":"get","key64":"?"}]}""", "then[0] has a key64")]
    [InlineData("""{"then":[{"op":"put","key":"a","value":"\ud800"}]}""", "then[0]")]
    [InlineData("""{"then":[null]}""", "then[0]")]
    [InlineData("""{"if":null}""", "if")]
    [InlineData("""{"if":[{"key":"a"}]}""", "if[0] must have exactly one")]
    [InlineData("""{"if":[{"key":"a","exists":true,"version":1}]}""", "if[0] must have exactly one")]
    [InlineData("""{"if":[{"key":"a","version":1,"is":">="}]}""", "if[0] has '>='")]
    [InlineData("""{"then":[{"op":"put","key":"a","value":"1"},{"op":"put","key":"a","value":"2"}]}""", "duplicate key")]
    public async Task An_invalid_transaction_is_refused_with_the_place_of_the_error(string json, string place)
    {
        KeysAnswer answer = await node.Client.TxnAsync(json);
        Assert.Equal(400, answer.Status);
        Assert.Contains(place, answer.Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }
}
