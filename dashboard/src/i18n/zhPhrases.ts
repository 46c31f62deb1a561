/** Replacements for the server's sentences. All that match are applied, in this order. */
export const zhPhrases: [RegExp, string][] = [
  // Why an outcome is unknown
  [/^the upstream responded with the status (\d+)$/, "上游返回了状态码 $1"],
  [/^the upstream responded with the status (\d+) and an .*/, "上游返回了状态码 $1，且 Idempotency-Outcome 未表明结果"],
  [/^the upstream sent an invalid response$/, "上游返回了无效的应答"],
  [/^the upstream closed the connection before it responded$/, "上游在应答之前关闭了连接"],
  [/^the upstream closed the connection within its response$/, "上游在应答途中关闭了连接"],
  [/^the upstream closed TLS without close_notify.*/, "上游未正常关闭 TLS，应答可能不完整"],
  [/^the upstream was still responding when the lease ended$/, "租约到期时上游仍在应答"],
  [/^the upstream timed out$/, "上游超时"],
  [/^the gateway ran out of memory before .*/, "应答完成之前网关内存耗尽"],

  // Key rules
  [/^header (\S+), /, "请求头 $1, "],
  [/^one-time token (\S+), /, "一次性令牌 $1, "],
  [/^(expression|automatic, with the expression) (?=.*, (per caller|per tenant|shared))/, "表达式 "],
  [/^fields (?=.*, (per caller|per tenant|shared))/, "字段 "],
  [/^a hash of all parameters, /, "全部参数的哈希, "],
  [/^generator in code, /, "代码中的生成器, "],
  [/^generator (\S+), /, "生成器 $1, "],
  [/^automatic, (?=per |shared)/, "自动, "],
  [/(, (?:per caller|per tenant|shared)), ignoring /, "$1，忽略 "],
  [/, per caller(?=$|，)/, "，按调用方区分"],
  [/, per tenant(?=$|，)/, "，按租户区分"],
  [/, shared(?=$|，)/, "，所有调用方共用"],

  // Details in the audit log
  [/^the record was UNKNOWN/, "记录原为“未知”"],
  [/^the record was PROCESSING/, "记录原为“处理中”"],
  [/^the record was SUCCESS/, "记录原为“成功”"],
  [/^the record was FAIL/, "记录原为“失败”"],
  [/^the record was REJECTED/, "记录原为“已拒绝”"],
  [/^the record was MARKED/, "记录原为“已标记”"],
  [/; line (\d+) of a file$/, "；文件第 $1 行"],
  [/; not mentioned in a file$/, "；文件中未提及"],
  [/^the resolver's answer: happened$/, "核实器的答复：已生效"],
  [/^the resolver's answer: did-not-happen$/, "核实器的答复：未生效"],
  [/^the resolver's answer: refused$/, "核实器的答复：已拒绝"],
  [/^the resolver's answer: undecided$/, "核实器的答复：无法确定"],

  // Problems of rows that are worth their details
  [/^the record's (\S+) is ('.*'), but the row has ('.*')$/, "记录的 $1 是 $2，但该行是 $3"],
  [/^the meaning of ('.*') is not known.*/, "不知道 $1 的含义，请为它指定结果"],
  [/^line (\d+) may contradict this row$/, "第 $1 行可能与该行矛盾"],
  [/^line (\d+) gives this record another .*/, "第 $1 行给出了不同的结果或应答"],
  [/^line (\d+) of ('.*') (?:mentions|may be about) ('.*'); .*/, "$2 的第 $1 行可能涉及 $3。请查看该行，再单独裁定"],

  // Warnings of a plan
  [
    /^a purged request runs all its steps .*/,
    "被清除的请求会用新的键重新执行所有步骤，其他系统无法把它们当作重复而丢弃",
  ],
  [/^no response is given, .*/, "没有填写应答，重试只能得知请求已完成"],
  [/^there are no records to match the file with$/, "没有可与文件匹配的记录"],
  [/^requests whose lease has not ended are left out$/, "租约尚未到期的请求不在其中"],
  [/^the business fields of some records cannot be read.*/, "部分记录的业务字段无法读取，请检查加密密钥的配置"],
  [/^the rows were compared .* newest (\d+) .*/, "已完成的记录只比对了最新的 $1 条，请按操作和时间筛选"],
  [/^all rows get the same .* column ('.*') has both ('.*') and ('.*')$/, "所有行的结果相同，但 $1 列既有 $2 也有 $3"],
  [/^the business field ('.*') is not compared .*/, "业务字段 $1 没有与同名的列比对"],
  [/^('.*') in the archive cannot be read.*/, "无法读取压缩包中的 $1"],

  // Files that cannot be used
  [/^the file is empty$/, "文件是空的"],
  [/^the file is a PDF$/, "这是 PDF 文件"],
  [/^the file is an old \.xls workbook.*/, "这是旧版 .xls 工作簿，或带密码的工作簿"],
  [/^this is a web page .*/, "无论文件名如何，这其实是网页或 XML 文档"],
  [/^open it in a spreadsheet, and save it as .*/, "请用电子表格软件打开，另存为 .xlsx 或 CSV"],
  [/^the archive has a password$/, "压缩包带有密码"],
  [/^unpack it first$/, "请先解压"],
  [/^the workbook or archive is damaged or incomplete$/, "工作簿或压缩包已损坏或不完整"],
  [/^download it again$/, "请重新下载"],
  [/^export a shorter time range$/, "请导出更短的时间范围"],
  [/^the file cannot be complete for both ('.*') and ('.*')$/, "文件不可能同时涵盖 $1 和 $2"],
  [/^filter by the operation that it covers$/, "请按文件所涵盖的操作筛选"],
  [/^no row names a record, so .*/, "没有任何一行对应记录，文件可能属于其他日期或账户"],
  [/^check the file and the matched column; .*/, "请检查文件和用于匹配的列；不能凭它释放任何记录"],
];
