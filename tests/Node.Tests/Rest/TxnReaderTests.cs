using System.Text;
using Google.Protobuf;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Keys;

namespace WebEtcd.Node.Tests.Rest;

public sealed class TxnReaderTests
{
    private const string Put = """{"then":[{"op":"put","key":"ä","value":"1"}]}""";

    public static TheoryData<string, bool> Encodings => new()
    {
        { "utf-8", true }, { "utf-8", false }, { "utf-16", true }, { "utf-16BE", true },
    };

    [Theory]
    [MemberData(nameof(Encodings))]
    public void A_transaction_is_read_in_every_encoding_of_Windows(string name, bool hasMark)
    {
        var encoding = Encoding.GetEncoding(name);
        byte[] text = [.. hasMark ? encoding.GetPreamble() : [], .. encoding.GetBytes(Put)];
        Assert.Equal("ä", Assert.Single(TxnReader.Read(ByteString.CopyFrom(text)).Success).RequestPut.Key.ToStringUtf8());
    }

    [Theory]
    [InlineData("""{"if":[{"key":"a","revision":"3"}]}""", "if[0].revision must be a whole number without quotes")]
    [InlineData("""{"if":[{"key":"a","revision":3.5}]}""", "if[0].revision must be a whole number without quotes")]
    [InlineData("""{"if":[{"key":"a","exists":"yes"}]}""", "if[0].exists must be true or false")]
    [InlineData("""{"then":[{"op":"put","key":"a","value":1}]}""", "then[0].value must be a string in quotes")]
    [InlineData("""{"then":[{"op":"put","key":"a","value":{"b":1}}]}""", "then[0].value must be a string in quotes")]
    [InlineData("""{"else":[{"op":"get","key":"a","limit":"1"}]}""", "else[0].limit must be a whole number without quotes")]
    [InlineData("""{"then":{"op":"get","key":"a"}}""", "then must be a list of steps")]
    [InlineData("""{"then":["get a"]}""", "then[0] must be an object")]
    [InlineData("""{"then":[{"op":"put","key":"a","valu":"1"}]}""", "then[0].valu is unknown")]
    [InlineData("""{"than":[]}""", "than is unknown")]
    [InlineData("""{"if":[{"key":"a","prefix":true}]}""", "if[0].prefix is unknown; a condition has key, key64, is, exists,")]
    [InlineData("""{"else":[{"op":"get","exists":true}]}""", "else[0].exists is unknown; a step has op, key,")]
    [InlineData("""{"key":"a"}""", "key is unknown; a transaction has if, then, else")]
    [InlineData("""{"then":[{"op":"get","key":"a","prefix":"yes"}]}""", "then[0].prefix must be true or false")]
    [InlineData("""{"if":[{"key":"a","exists":true}],"if":[]}""", "if comes more than once")]
    [InlineData("""{"if":[{"key":"a","exists":true,"key":"b","exists":true}]}""", "if[0].key comes more than once")]
    [InlineData("""{"then":[{"op":"get","key":"a","\u006fp":"delete"}]}""", "then[0].op comes more than once")]
    [InlineData("""[]""", "body must be an object with if, then and else")]
    [InlineData("""{"then":[{"op":get}]}""", "body is not valid JSON at then[0].op (line 1)")]
    [InlineData("", "body is not valid JSON")]
    public void An_error_names_the_member_and_its_expected_type(string text, string message) =>
        Assert.Contains(message, Assert.Throws<ProblemException>(() => TxnReader.Read(ByteString.CopyFromUtf8(text))).Message, StringComparison.Ordinal);
}
