using System.Text;
using WebEtcd.Logic.Files;

namespace WebEtcd.Logic.Tests.Files;

/// <summary>Responses of the APIs as imported files.</summary>
public sealed class IncompleteFileTests
{
    [Theory]
    [InlineData("{'header':{'cluster_id':1},'kvs':[{'key':'YQ==','value':'MQ=='}],'more':true,'count':3}")]
    [InlineData("{'header':{'cluster_id':'1'},'count':'3'}")]
    [InlineData("{'revision':4,'count':2,'keys':[{'key':'a','value':'1','createRevision':2}],'next':'x'}")]
    [InlineData("{'revision':4,'count':2,'keys':[{'key':'b','value':'1','createRevision':2}]}")]
    [InlineData("{'revision':4,'count':1,'keys':[{'key':'a','createRevision':2}]}")]
    [InlineData("{'revision':4,'searched':9,'keys':[{'key':'a','revision':2}]}")]
    [InlineData("{'revision':4,'folders':[{'prefix':'b/','keys':1}],'keys':[]}")]
    public void A_response_without_all_keys_and_values_is_refused(string json) =>
        Assert.StartsWith("This file is incomplete", Assert.Throws<InvalidDataException>(() => Read(json)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("{'header':{'cluster_id':1},'kvs':[{'key':'YQ==','value':'MQ=='}],'count':1}")]
    [InlineData("{'revision':4,'count':1,'keys':[{'key':'a','value64':'MQ==','createRevision':2}]}")]
    public void A_complete_response_gives_its_keys(string json)
    {
        NamedValue value = Assert.Single(Read(json).Values);
        Assert.Equal("a=1", $"{Encoding.UTF8.GetString(value.Name)}={Encoding.UTF8.GetString(value.Value)}");
    }

    [Theory]
    [InlineData("{'title':'Not Found','status':404,'code':'not_found','detail':'No keys.'}", "the error that a server answered: “No keys.”")]
    [InlineData("{'error':'user name is empty','code':3,'message':'user name is empty'}", "“user name is empty”")]
    [InlineData("{'code':5,'message':'Not Found','details':[]}", "“Not Found”")]
    [InlineData("{'error':{'grpc_code':14,'http_code':503,'message':'no leader'}}", "“no leader”")]
    [InlineData("{'header':{'cluster_id':1},'kvs':[{'key':'YQ=='},{'key':'Yg=='}],'count':2}", "has only names")]
    [InlineData("{'header':{'cluster_id':1},'kvs':[{'key':'a-b','value':'1'}],'count':1}", "not in base64")]
    [InlineData("{'header':{'cluster_id':1},'kvs':[{'key':'billing/port','value':'8080'}],'count':1}", "not in base64")]
    [InlineData("{'header':{'cluster_id':1},'kvs':{'a':'1'}}", "without a list of keys")]
    [InlineData("{'header':{'cluster_id':1,'revision':5}}", "without a list of keys")]
    [InlineData("{'header':{'cluster_id':'1','member_id':'2'},'succeeded':true,'responses':[]}", "without a list of keys")]
    [InlineData("{'result':{'header':{'cluster_id':'1','member_id':'2'},'created':true}}", "without a list of keys")]
    public void An_answer_without_readable_keys_is_refused_under_every_name(string json, string reason)
    {
        foreach (string name in new[] { "", "a.json", "a.yaml", "a.env", "a.properties", "a.zip" })
        {
            Assert.Contains(reason, Refusal(name, json.Replace('\'', '"')), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("a.properties", "billing/limit\n\nbilling/region\n\n", "has only names")]
    [InlineData("a.yaml", "limit:\nregion:\n", "has only names")]
    [InlineData("a.json", "{\"limit\": null}", "has only names")]
    [InlineData("", "billing/limit\n\nbilling/region\n\n", "no names and values")]
    [InlineData("a.env", "# nothing yet\n", "no names and values")]
    [InlineData("a.properties", "<html>\n<title>502 Bad Gateway</title>\n</html>\n", "HTML or XML")]
    public void A_file_without_values_is_refused(string name, string text, string reason) =>
        Assert.Contains(reason, Refusal(name, text), StringComparison.Ordinal);

    private static string Refusal(string name, string text) =>
        Assert.Throws<InvalidDataException>(() => KeyFiles.Read(name, Encoding.UTF8.GetBytes(text))).Message;

    private static KeyFile Read(string json) => KeyFiles.Read("keys.json", Encoding.UTF8.GetBytes(json.Replace('\'', '"')));
}
